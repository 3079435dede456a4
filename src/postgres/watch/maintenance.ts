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
  /** Starts measuring the data size, on which a later rejoin bases its method. */
  readonly count: () => void;
}

/**
 * Periodic maintenance of a running server, done while no operation is waiting: maintains the slots, checks the ruleset
 * table and records the leadership history.
 */
export function maintainer(options: MaintenanceOptions) {
  const { lifetime, leading, leaderships, count, slots, report, warn } = options;
  const disks = new DiskLook(options);
  const host = new HostLook(options);
  const unlogged = new UnloggedLook(report);
  const consumers = new Consumers({ ...options, leads: () => leading.leads, ending: lifetime.closing.signal });
  const moves = new MoveWatch({ ...options, ending: lifetime.closing.signal });
  /** The last warning about the ruleset table, to avoid repeating it. */
  let tableTrouble = "";
  return async (instance: Instance, as: "leader" | "follower"): Promise<void> => {
    count();
    await disks.look(instance.observer).catch((error: unknown) => warn("could not check the disks", error));
    await host
      .look(instance, as)
      .catch((error: unknown) => warn("could not check the socket and the PostgreSQL binaries", error));
    await instance.goHome();
    consumers.look(instance, as);
    moves.look(instance, as);
    const { followers } = leading;
    await maintainSlots(instance.observer, as, followers, slots());
    if (as === "follower") return;
    // The followers changed in the meantime, so drop slots created from the old list.
    if (leading.followers !== followers) await serveOnly(instance.observer, leading.followers, SERVE_DEADLINE_MS);
    const read = await readNewest(instance.observer).catch(
      (error: unknown) => ({ kind: "unreadable", reason: explain(error) }) as const,
    );
    if (lifetime.instance !== instance) return;
    const trouble = "reason" in read ? read.reason : read.kind === "locked" ? "the table was locked by a session" : "";
    if (trouble !== tableTrouble && trouble !== "") warn(`could not read quorate.ruleset_history: ${trouble}`, trouble);
    tableTrouble = trouble;
    // A damaged table counts as empty, so the leader rewrites its records.
    if (read.kind !== "unreadable" && read.kind !== "locked")
      report({ kind: "records_seen", records: read.kind === "rows" ? read.rows : [] });
    await leaderships.keep(instance);
    await unlogged.look(instance).catch((error: unknown) => warn("could not count unlogged tables", error));
  };
}
