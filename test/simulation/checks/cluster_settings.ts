/** Checks I13 (design/invariants.md#i13) against a ledger of requests and of the versions that nodes use. */
import type { ChangeSettingsResult, SettingsVersion } from "../../../src/core/messages/cluster_settings.js";
import type { Machine } from "../world/machine.js";
import type { Tip } from "../world/wal.js";
import type { World } from "../world/world.js";
import { leaderOf, waitForConvergence } from "./convergence.js";

const idOf = ({ document }: SettingsVersion) => document.settings.id ?? "";

export class SettingsLedger {
  /** Set once the table was dropped. A version may then be lost, and its number reused. */
  lossy = false;
  /** The last decided row of each version. */
  readonly versions = new Map<number, SettingsVersion>();
  private readonly known = new Set<SettingsVersion>();
  private readonly refused = new Set<string>();
  /** By incarnation. */
  private readonly lastApplied = new Map<string, number>();

  constructor(private readonly world: World) {}

  /** A node treats `entry` as decided. The first one must be the leader that has it in its WAL, at `row`. */
  used(machine: Machine, entry: SettingsVersion, row: () => Tip | undefined): void {
    if (this.known.has(entry)) return;
    this.known.add(entry);
    const { version, document, confirmBy } = entry;
    const violate = (what: string) => this.world.violate("I13", `${machine.id} uses version ${version}, ${what}`);
    const [same, before] = [this.versions.get(version), this.versions.get(version - 1)];
    this.versions.set(version, entry);
    if (document.settings.invalid !== undefined) violate("which a node has rejected");
    if (this.lossy) return;
    this.world.checker.decide(row() ?? violate("which is not in its WAL"), `${machine.id} uses settings at`);
    if (same !== undefined) {
      if (idOf(same) !== idOf(entry)) violate("which has two documents");
      if (this.versions.has(version + 1)) violate("which was confirmed after its rollback");
    } else if (entry.author === "quorate") {
      if (before?.previous !== document) violate("which rolls back a confirmed version, or to a wrong document");
    } else {
      if (this.refused.has(idOf(entry))) violate("which was refused");
      if (Number(document.settings.base) !== version - 1) violate("which overwrites a concurrent change");
      if (before?.confirmBy != null) violate("although the previous one is unconfirmed");
    }
    this.world.mark(
      same !== undefined ? "settings confirmed" : confirmBy === null ? "settings" : "settings unconfirmed",
    );
  }

  /** PostgreSQL starts with this version or loads it. */
  applied(machine: Machine, version: number): void {
    const { incarnation } = machine.durable();
    if (!this.lossy && version < (this.lastApplied.get(incarnation) ?? 0))
      this.world.violate("I13", `${machine.id} returned to version ${version}`);
    this.lastApplied.set(incarnation, version);
  }

  /** The node's cache is damaged or could not be written. */
  excuse(machine: Machine): void {
    this.lastApplied.delete(machine.durable().incarnation);
  }

  /** @param id identifies the requested document; null for a confirmation. */
  answered(id: string | null, result: ChangeSettingsResult): void {
    const { world } = this;
    if (result.kind === "refused" && id !== null) {
      this.refused.add(id);
      if ([...this.versions.values()].some((entry) => idOf(entry) === id))
        world.violate("I13", `change ${id} was refused, but is decided`);
    }
    if (result.kind !== "decided" || this.lossy) return;
    const entry = this.versions.get(result.version);
    if (entry === undefined || (id === null ? entry.confirmBy !== null : idOf(entry) !== id))
      world.violate("I13", `version ${result.version} was reported as decided, but differs from the request`);
  }
}

/** A standby without hot standby streams, but cannot accept clients. */
function isOpenIfPossible({ postgres }: Machine): boolean {
  return postgres.clientAccess === "open" || !postgres.hotStandby.acceptsSql;
}

/**
 * Waits until the leader and its followers have applied the last version, and none is undecided or unconfirmed.
 * @returns false if these machines are no longer sufficient.
 */
export function waitForSettings(world: World, core: readonly Machine[], boundUs: number): boolean {
  const { settings } = world;
  const { versions, lossy } = settings.ledger;
  const isConverged = () => {
    const leader = leaderOf(core);
    const ruleset = leader?.loop?.state.volatile.leading?.ruleset;
    if (leader === undefined || ruleset === undefined) return false;
    const last = lossy ? settings.newestRow(leader) : (versions.get(versions.size) ?? null);
    // The leader does not fetch a lost version from an observer.
    const counts = (m: Machine) =>
      !lossy || ruleset.members.some(({ incarnation }) => incarnation === m.disk?.incarnation);
    const nodes = core.filter(
      (m) => m === leader || (!m.witness && m.loop?.state.volatile.postgres.streaming && counts(m)),
    );
    return (
      settings.newestRow(leader) === last &&
      last?.confirmBy == null &&
      nodes.every((m) => settings.hasApplied(m, last) && isOpenIfPossible(m))
    );
  };
  world.run(world.nowUs + boundUs, isConverged);
  if (isConverged()) {
    world.log(`--- all nodes have version ${settings.newestRow(leaderOf(core) as Machine)?.version ?? 0}`);
    world.mark("settings converged");
    return waitForConvergence(world, core, boundUs);
  }
  return waitForConvergence(world, core, boundUs) && world.violate("I13", "the nodes did not converge on one version");
}
