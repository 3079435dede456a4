import type { NodeId } from "../../src/core/ruleset/ruleset.js";
import type { CallKind } from "../unit/sidecar/event_loop/call_kinds.js";
import type { Machine } from "./machine.js";
import type { Request } from "./message_text.js";
import { actionText } from "./message_text.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

export interface Call {
  readonly from: NodeId;
  readonly kind: CallKind;
  readonly request: Request;
}

/**
 * Copies the last request `kind/term` with another term, nonce, leader, position or awaited lease, as no sidecar would
 * send it.
 */
export function alterRequest(calls: readonly Call[], which: string, change: Readonly<Record<string, string>>): Call {
  const original = calls.findLast((c) => `${c.kind}/${c.request.term}` === which);
  if (original === undefined) throw new Error(`no request ${which} was sent`);
  const { attempt } = original.request;
  const request = {
    ...original.request,
    ...(change.term === undefined ? {} : { term: BigInt(change.term) }),
    ...(change.leader === undefined ? {} : { leader: change.leader }),
    ...(change.member === undefined ? {} : { memberIncarnation: change.member }),
    ...(change.ready === undefined ? {} : { ready: null }),
    ...(change.removal === undefined ? {} : { removal: undefined }),
    ...(change.nonce === undefined ? {} : { attempt: { ...attempt, nonce: change.nonce } }),
    ...(change.leases === undefined ? {} : { leases: [{ leader: null, term: 0n, ms: Number(change.leases) }] }),
    ...(change.lsn === undefined || !("position" in original.request)
      ? {}
      : { position: { ...original.request.position, lsn: BigInt(change.lsn) } }),
  };
  return { ...original, request: request as Request };
}

/** Fails the first pending operation of this PostgreSQL server. */
export function failOperation(world: ScriptedCluster, { id, operations, postgres, loop }: Machine): void {
  const operation = operations.shift();
  if (operation === undefined) throw new Error(`${id} has no pending operation`);
  world.print(`${id} postgres ${actionText(operation.action)} FAILED`);
  const { data } = postgres;
  const report = { kind: "failed" as const, op: operation.op, reason: "failed by the script", data };
  loop?.deliver({ kind: "postgres", report });
}
