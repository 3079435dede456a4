import type { History } from "../../core/log/history.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { explain } from "../../platform/errors.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { maintainSlots, serveOnly } from "../replication/slots.js";
import type { LeadershipKeeper } from "../rulesets/leadership_keeper.js";
import { readNewest } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";
import { Consumers } from "./consumers.js";
import { DiskLook } from "./disk_look.js";
import { HostLook } from "./host_look.js";
import { MoveWatch } from "./move_watch.js";
import { UnloggedLook } from "./unlogged_look.js";

const SERVE_DEADLINE_MS = 1_000;

interface MaintenanceOptions extends LocalPostgresOptions {
  readonly lifetime: { readonly instance: Instance | null; readonly closing: AbortController };
  readonly leading: { readonly followers: readonly NodeIdentity[]; readonly leads: History | null };
  readonly leaderships: LeadershipKeeper;
  /** Begins to count the data: a later rejoin chooses by its size. */
  readonly count: () => void;
}

/**
 * What the sidecar does to a running Postgres every few seconds, while no operation waits: it maintains the slots,
 * checks the table of rulesets, and keeps the history of leaders.
 */
export function maintainer(options: MaintenanceOptions) {
  const { lifetime, leading, leaderships, count, slots, report, warn } = options;
  const disks = new DiskLook(options);
  const host = new HostLook(options);
  const unlogged = new UnloggedLook(report);
  const consumers = new Consumers({ ...options, leads: () => leading.leads, ending: lifetime.closing.signal });
  const moves = new MoveWatch({ ...options, ending: lifetime.closing.signal });
  /** The last warning about the table of rulesets: the same one is not repeated. */
  let tableTrouble = "";
  return async (instance: Instance, as: "leader" | "follower"): Promise<void> => {
    count();
    await disks.look(instance.observer).catch((error: unknown) => warn("the disks cannot be looked at", error));
    await host.look(instance, as).catch((error: unknown) => warn("the host cannot be looked at", error));
    await instance.goHome();
    consumers.look(instance, as);
    moves.look(instance, as);
    const { followers } = leading;
    await maintainSlots(instance.observer, as, followers, slots());
    if (as === "follower") return;
    // The list of followers changed meanwhile: drop the slots that were made by the old one.
    if (leading.followers !== followers) await serveOnly(instance.observer, leading.followers, SERVE_DEADLINE_MS);
    const read = await readNewest(instance.observer).catch(
      (error: unknown) => ({ kind: "unreadable", reason: explain(error) }) as const,
    );
    if (lifetime.instance !== instance) return;
    const trouble = "reason" in read ? read.reason : read.kind === "locked" ? "a session had locked it" : "";
    if (trouble !== tableTrouble && trouble !== "") warn(`quorate.ruleset_history cannot be read: ${trouble}`, trouble);
    tableTrouble = trouble;
    // Rows that say nothing to a sidecar are no records: the leader writes its own in their place.
    if (read.kind !== "unreadable" && read.kind !== "locked")
      report({ kind: "records_seen", records: read.kind === "rows" ? read.rows : [] });
    await leaderships.keep(instance);
    await unlogged.look(instance).catch((error: unknown) => warn("unlogged tables cannot be counted", error));
  };
}
