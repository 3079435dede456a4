import type { NodeStatus } from "../../src/core/messages/nodes.js";

/** The status as a sidecar without the later capabilities would send it. */
export function asEarlierVersion({ restoreTerm: _restoreTerm, ...status }: NodeStatus): NodeStatus {
  return {
    ...status,
    takesAnyName: false,
    takesAnyRules: false,
    knowsGivenUp: false,
    knowsWitnesses: false,
    lowersParameters: false,
    knowsRegions: false,
    canRelay: false,
    acceptsRelay: false,
  };
}

/** Deep equality of plain data, in which an undefined field equals a missing one. Skips identical parts. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  for (const key in a) if (!isEqual(a[key as keyof object], b[key as keyof object])) return false;
  for (const key in b) if (b[key as keyof object] !== undefined && !(key in a)) return false;
  return true;
}
