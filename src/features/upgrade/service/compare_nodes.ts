/** Every node gets the leader's new catalogs and pg_control, but pg_upgrade checks only the leader. */
import { Failure } from "../../../core/failure.js";
import { lookUp } from "../../../core/lookup.js";
import { isHarmful, ownRisks } from "../../../core/messages/takeover.js";
import type { State } from "../../../core/state/state.js";
import { describeRisks, takeoverOf } from "../../../core/view/takeover.js";
import { isOlderVersion } from "../../../postgres/takeover/findings.js";
import type { OutdatedExtension, UpgradeResponse } from "../schema.js";

type From<Kind> = Extract<UpgradeResponse, { kind: Kind }> & { readonly node: string };

export function requireAlike(checks: readonly From<"checked">[]): void {
  const list = (value: (check: From<"checked">) => unknown) =>
    new Set(checks.map(value)).size > 1 ? checks.map((check) => `${value(check)} on ${check.node}`).join(", ") : null;
  const versions = list(({ version }) => version);
  if (versions !== null)
    throw new Failure("versions_differ", `found ${versions}`, { hint: "install one release everywhere" });
  for (const name of Object.keys(checks[0]?.format ?? {})) {
    const values = list(({ format = {} }) => lookUp(format, name));
    if (values === null) continue;
    const hint =
      name === "data_checksums"
        ? "on one node at a time that lacks them, stop the sidecar and PostgreSQL, and run pg_checksums --enable"
        : "clone the nodes that differ from the leader again";
    throw new Failure("formats_differ", `the nodes differ in ${name}: ${values}`, { hint });
  }
}

/** A standby's slot with the name of one of the leader's is normally its copy. */
export function allLostSlots(ofLeader: readonly string[], checks: readonly From<"checked">[]): string[] {
  const others = checks.flatMap(({ node, lost_slots = [] }) =>
    lost_slots.filter((slot) => !ofLeader.includes(slot)).map((slot) => `${slot} on ${node}`),
  );
  return [...ofLeader, ...others];
}

/** A package that is too old on all nodes leaves the cluster healthy, and pg_upgrade has found its functions. */
export function requireEqualExtensions(trials: readonly From<"tried">[]): void {
  const isTooOld = ({ available, version }: OutdatedExtension) => isOlderVersion(available, version);
  for (const { node, outdated_extensions } of trials)
    for (const { database, name, version, available } of outdated_extensions.filter(isTooOld)) {
      const isSame = (other: OutdatedExtension) =>
        other.database === database && other.name === name && isTooOld(other);
      if (trials.every((trial) => trial.outdated_extensions.some(isSame))) continue;
      throw new Failure(
        "extension_outdated",
        `database ${JSON.stringify(database)} has version ${version} of extension ${JSON.stringify(name)}, but the ` +
          `new PostgreSQL on ${node} provides only ${available}`,
        { hint: "install the same package on every node" },
      );
    }
}

export function warningsOfNodes(trials: readonly From<"tried">[]): string[] {
  return [...new Set(trials.flatMap(({ warnings = [] }) => warnings))].map((text) => {
    const nodes = trials.filter(({ warnings }) => warnings?.includes(text)).map(({ node }) => node);
    return `${nodes.join(", ")}: ${text}`;
  });
}

export function uncheckedNodes(state: State, ids: readonly string[]): string[] {
  return ids.filter((id) => takeoverOf(state, id).takeover?.isComplete !== true);
}

/**
 * An unfit member stays unfit, and an unfit leader would pass its catalogs and collation versions on to the others.
 * @returns warnings about the faults that all members share, which the upgrade may even be meant to repair.
 */
export function requireFit(state: State, dataMembers: readonly string[]): string[] {
  const unchecked = uncheckedNodes(state, dataMembers);
  if (unchecked.length > 0)
    throw new Failure("node_unchecked", `the takeover checks have not finished on ${unchecked.join(", ")}`, {
      hint: "check quorate status, then retry",
    });
  for (const id of dataMembers) {
    const risks = ownRisks(takeoverOf(state, id)).filter(isHarmful);
    if (risks.length > 0)
      throw new Failure("node_unfit", `${id} is unfit to serve: ${describeRisks(state, id, risks)}`, {
        hint: `repair ${id} as quorate status advises`,
      });
  }
  const shared = takeoverOf(state, state.config.self).takeover?.risks.filter(isHarmful) ?? [];
  return shared.map(
    ({ code, subject }) =>
      `All nodes report ${`${code} ${subject}`.trim()}. The upgrade can end the report without repairing the fault.`,
  );
}
