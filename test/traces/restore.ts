/** Restored copies and previous data in scripts (design/bootstrap.md#restores). */

import type { Event } from "../../src/core/messages/events.js";
import type { PostgresAction, PostgresReport } from "../../src/core/messages/postgres.js";
import type { KeepPrevious, PromoteCopy, RestoreSource } from "../../src/core/messages/restore.js";
import type { Machine } from "./machine.js";
import { logText } from "./node_line.js";
import { type Directory, PostgresModel, RULESETS_DROPPED } from "./postgres_model.js";

function nameOf(source: RestoreSource): string {
  return source.kind === "restored" ? "copy" : `previous.${source.term}`;
}

/**
 * Parses `CALL to WRITE|undo TERM|backup TIMELINE [dry] [other-system] [min TERM] [after TERM] [deadline MS]`, and
 * prepares the restored copy. `to` takes the node's own WAL up to that write, and `backup` bootstraps the cluster.
 */
export function requestRestore(
  { postgres, disk }: Machine,
  [call = "", how, target = "", ...words]: readonly string[],
): Event {
  const value = (key: string) => (words.includes(key) ? words[words.indexOf(key) + 1] : undefined);
  const bootstrap = how === "backup";
  const source: RestoreSource =
    how === "undo" ? { kind: "previous", term: BigInt(target) } : { kind: "restored", id: call };
  if (source.kind === "restored") {
    const log = bootstrap
      ? [{ timeline: BigInt(target), lsn: 16n, record: null, write: "backed-up" }]
      : postgres.log.slice(0, postgres.log.findIndex(({ write }) => write === target) + 1);
    const system = bootstrap || words.includes("other-system") ? "system-of-the-backup" : (postgres.system ?? "?");
    postgres.directories = [
      ...postgres.directories.filter(({ name }) => name !== "copy"),
      { name: "copy", system, log },
    ];
  }
  const request = {
    source,
    bootstrap,
    minTerm: bootstrap ? BigInt(target) + 1n : BigInt(value("min") ?? 0),
    lastRestoreTerm: BigInt(value("after") ?? disk?.restoreTerm ?? 0),
    dryRun: words.includes("dry"),
    deadlineMs: Number(value("deadline") ?? 60_000),
    cause: "the script asks",
  };
  return { kind: "commit_restore", call, request };
}

/** Executes the actions that involve other directories than the one in use, and passes the others to the server. */
export function executeAction(
  postgres: PostgresModel,
  op: number,
  action: PostgresAction,
  leaderOf: (id: string) => PostgresModel,
): PostgresReport | undefined {
  if (action.kind === "promote_copy") return promoteCopy(postgres, op, action);
  if (action.kind === "swap_copy") postgres.clone = takeDirectory(postgres, action.source);
  if ("keepPrevious" in action && action.keepPrevious != null && postgres.clone !== null)
    keepPrevious(postgres, action.keepPrevious);
  if (action.kind !== "swap_copy") return postgres.execute(op, action, leaderOf);
  const report = postgres.execute(op, { kind: "swap", term: action.term }, leaderOf);
  return report?.kind === "swapped" ? { kind: "copy_swapped", op } : report;
}

function promoteCopy(postgres: PostgresModel, op: number, { source, term, records }: PromoteCopy): PostgresReport {
  const directory = postgres.directories.find(({ name }) => name === nameOf(source));
  if (directory === undefined) return { kind: "copy_promotion_failed", op, reason: "there is no such directory" };
  const server = Object.assign(new PostgresModel(postgres.id), { log: directory.log });
  server.append(term, { write: RULESETS_DROPPED });
  for (const record of records) server.append(term, { record });
  directory.log = server.log;
  return {
    kind: "copy_promoted",
    op,
    position: server.position,
    history: server.history,
    systemIdentifier: directory.system,
  };
}

/** Removes a directory, for a swap. */
function takeDirectory(postgres: PostgresModel, source: RestoreSource): Directory | null {
  const taken = postgres.directories.find(({ name }) => name === nameOf(source));
  postgres.directories = postgres.directories.filter((directory) => directory !== taken);
  return taken ?? null;
}

function keepPrevious(postgres: PostgresModel, { term }: KeepPrevious): void {
  const { directories, log, system } = postgres;
  postgres.directories = [...directories, { name: nameOf({ kind: "previous", term }), system: system ?? "?", log }];
}

export function directoriesLine({ id, postgres: { directories } }: Machine): string {
  return `${id} keeps ${directories.map(({ name, log }) => `${name} [${logText(log)}]`).join(", ") || "nothing"}`;
}
