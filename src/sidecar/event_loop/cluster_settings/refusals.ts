/** The conditions under which the leader refuses to change the cluster-wide settings. */

import { lookUp } from "../../../core/lookup.js";
import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  SettingsDocument,
  SettingsRefusalCode,
  SettingsValidation,
  SettingsVersion,
} from "../../../core/messages/cluster_settings.js";
import type { NodeId } from "../../../core/ruleset/ruleset.js";
import { sameItems } from "../../../core/shallow_equal.js";
import type { State } from "../../../core/state/state.js";
import { isFresh } from "../../../core/view/peers.js";

export type Refused = Extract<ChangeSettingsResult, { kind: "refused" }>;

export function refused(
  code: SettingsRefusalCode,
  reason: string,
  nextStep: string,
  nodes: readonly NodeId[] = [],
): Refused {
  return { kind: "refused", code, reason, nextStep, nodes, validations: [] };
}

export function notLeader({ config }: State): Refused {
  return refused("not_leader", `${config.self} is not an established leader`, "retry when the cluster has a leader");
}

export function notStored(reason: string): Refused {
  return refused(
    "settings_not_stored",
    `could not store the cluster-wide settings: ${reason}`,
    "fix the cause, then retry",
  );
}

export function sameDocument(a: SettingsDocument, b: SettingsDocument | undefined): boolean {
  if (b === undefined) return false;
  const sameLines = (x: SettingsDocument["hba"], y: SettingsDocument["hba"]) =>
    x === null || y === null ? x === y : sameItems(x, y);
  const names = Object.keys({ ...a.settings, ...b.settings });
  return (
    names.every((name) => lookUp(a.settings, name) === lookUp(b.settings, name)) &&
    sameLines(a.hba, b.hba) &&
    sameLines(a.ident, b.ident)
  );
}

/** The data nodes that should use the settings: members, observers, and other followers of this leader. */
export function dataNodes(state: State): NodeId[] {
  const { config } = state;
  const { leading, peers } = state.volatile;
  const members = leading?.effectiveRulesets.flatMap(({ members }) => members) ?? [];
  const followers = Object.values(peers).filter((peer) => isFresh(state, peer) && peer.status.leader === config.self);
  const ids = new Set([config.self, ...[...members, ...followers].map(({ id }) => id), ...(config.observers ?? [])]);
  const isWitness = (id: NodeId) =>
    members.some((member) => member.id === id && member.witness === true) ||
    lookUp(peers, id)?.status?.witness !== undefined;
  return [...ids].filter((id) => !isWitness(id)).sort();
}

/** Checked before the validation, and again immediately before the write. */
export function checkRequest(request: ChangeSettingsRequest, current: SettingsVersion | null): Refused | null {
  const version = current?.version ?? 0;
  const base = request.kind === "confirm" ? request.version : request.baseVersion;
  if (base !== version || (request.kind === "confirm" && current === null))
    return refused(
      "settings_conflict",
      `the request refers to version ${base} of the cluster-wide settings, but the current version is ${version}`,
      "review the changes with quorate config history, then retry",
    );
  if (request.kind === "confirm") return null;
  const { document } = request;
  if (
    current?.previous !== undefined &&
    !sameDocument(document, current.previous) &&
    !sameDocument(document, current.document)
  )
    return refused(
      "settings_unconfirmed",
      `version ${version} of the cluster-wide settings is unconfirmed, and is rolled back at ${current.confirmBy}`,
      "run quorate config confirm or quorate config rollback first",
    );
  return null;
}

export function checkValidations(validations: readonly SettingsValidation[]): Refused | null {
  const refusing = validations.filter(({ refusals }) => refusals.length > 0);
  if (refusing.length === 0) return null;
  const nodes = refusing.map(({ node }) => node);
  const reason = `the cluster-wide settings were rejected by ${nodes.join(" and ")}`;
  return { ...refused("settings_invalid", reason, "correct the settings, then retry", nodes), validations };
}
