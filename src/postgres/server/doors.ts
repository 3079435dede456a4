/**
 * The door decides who may connect to a Postgres: shut, the sidecar and the followers; open, clients as well. It is an
 * hba file of ours and a reload. The sidecar believes neither of them, and connects as a client until the answer fits:
 * docs/development/postgres.md#client-access
 */

import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { writeFileDurably } from "../../platform/durable_files.js";
import { CodedError } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { type Deadline, deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { ProcessId } from "../../platform/proc_table.js";
import { identify, isRunning, signal } from "../../platform/proc_table.js";
import { SIDECAR_ROLE } from "../session/entrance.js";
import type { Session } from "../session/session.js";
import type { ProbeAnswer, ProbeTarget } from "../session/startup_probe.js";
import { PROBE_ROLE, probe } from "../session/startup_probe.js";
import { MOVE_DATABASE } from "../sql/move_notes.js";
import { listClients } from "./client_backends.js";

export interface HbaOptions {
  readonly door: "shut" | "open";
  readonly superuser: string;
  readonly replicationUser: string;
  /** The operator's lines (`postgres.hba`). Without any, all clients log in by scram. */
  readonly userLines?: readonly string[];
}

/** Lets nobody in who is not named above. */
export const REJECT_ALL: readonly string[] = [
  "local all all reject",
  "local replication all reject",
  "host all all all reject",
  "host replication all all reject",
];

/** Quotes a role name: a keyword such as `all` is then only a name. The file has no escape inside the quotes. */
function role(name: string): string {
  if (!/^[A-Za-z_][A-Za-z0-9_$-]*$/.test(name))
    throw new CodedError(
      "invalid_role_name",
      `role name ${JSON.stringify(name)} cannot stand in a hba file; use letters, digits and _`,
    );
  return `"${name}"`;
}

/** The role has no password. A line of the operator that asks for none must not let it in from elsewhere. */
const SIDECAR_LINES = [
  `local all "${SIDECAR_ROLE}" trust`,
  `local replication "${SIDECAR_ROLE}" trust`,
  `host all "${SIDECAR_ROLE}" all reject`,
  `host replication "${SIDECAR_ROLE}" all reject`,
  // The sidecar reads this database as its owner. Whoever reaches the private socket can log in as a superuser anyway.
  `local "${MOVE_DATABASE}" all trust`,
];

/**
 * The whole hba file. The local socket trusts two superusers: the sidecar's own role, and the configured one. The
 * directory of the socket has mode 0700 and belongs to Postgres' user, which protects as `peer` would, and works for a
 * sidecar that is root.
 */
export function hbaContent(options: HbaOptions): string {
  const superuser = role(options.superuser);
  const ours = [
    ...SIDECAR_LINES,
    `local all ${superuser} trust`,
    `local replication ${superuser} trust`,
    `host replication ${role(options.replicationUser)} all scram-sha-256`,
  ];
  const userLines = options.userLines ?? [];
  const others =
    options.door === "shut"
      ? REJECT_ALL
      : [
          // For pg_rewind: it reads files that this role may stream anyway.
          `host postgres ${role(options.replicationUser)} all scram-sha-256`,
          `local all ${PROBE_ROLE} scram-sha-256`,
          `host all ${PROBE_ROLE} samehost scram-sha-256`,
          ...(userLines.length > 0 ? userLines : ["host all all all scram-sha-256"]),
        ];
  return [
    "# Written by Quorate, which overwrites every change; set postgres.hba instead.",
    ...ours,
    ...others,
    "",
  ].join("\n");
}

/** Writes the hba file (temp, fsync, rename); Postgres reads it at its next SIGHUP or start. */
export async function writeHba(hbaFile: string, options: HbaOptions, user: OsUser): Promise<void> {
  await writeFileDurably({ path: hbaFile, content: hbaContent(options), user, sync: "none" });
}

/** Adds the sidecar's own role to a file that an older sidecar wrote. Returns whether Postgres has to reload it. */
export async function addSidecarLines(hbaFile: string, user: OsUser): Promise<boolean> {
  const content = await readFile(hbaFile, "utf8");
  if (SIDECAR_LINES.every((line) => content.includes(line))) return false;
  await writeFileDurably({ path: hbaFile, content: [...SIDECAR_LINES, content].join("\n"), user, sync: "none" });
  return true;
}

export interface DoorOptions {
  readonly hbaFile: string;
  readonly hba: Omit<HbaOptions, "door">;
  readonly user: OsUser;
  readonly postmasterPid: number;
  /** Where the probe connects. */
  readonly target: ProbeTarget;
  readonly deadlineMs: number;
}

export interface ShutOptions extends DoorOptions {
  /** The sidecar's session, which goes on. It tells which children are auxiliary processes. */
  readonly session: Session;
  /** Other backends of the sidecar, which go on. */
  readonly spare?: readonly number[];
  /** Asked before each round: sessions whose commit waits for its quorum. They are not ended yet. */
  readonly waitingForQuorum?: () => Promise<ReadonlySet<number>>;
  /**
   * Whether connections that stream from here are ended too. `ours`: those of followers and of the sidecar go on, which a shut
   * door lets in.
   */
  readonly walsenders: "keep" | "end" | "ours";
}

const NONE: ReadonlySet<number> = new Set();
const PROBE_PAUSE_MS = 2;
/** A young process shows within this time whether it is auxiliary. */
const LOOK_AGAIN_MS = 10;
const PROBE_TIMEOUT_MS = 1_000;

/**
 * Shuts the door and ends every client session. Resolves when the probe is refused and no session is left.
 *
 * It sends SIGTERM: a killed backend takes the postmaster with it. If a session does not end in time, this rejects, and
 * the caller fences. SIGTERM also shows the row of a commit that waits for its quorum. So a leader is fenced instead,
 * or `waitingForQuorum` names such sessions until their commits are decided: docs/development/postgres.md#trap-19
 */
export async function shutDoor(options: ShutOptions): Promise<{ readonly ended: number }> {
  const deadline = deadlineAfter(options.deadlineMs);
  const ended = new Set<number>();
  const sightings = new Map<string, number>();
  // Not the configured superuser: a subscriber that uses it would get changes that no quorum has.
  const ours = new Set([SIDECAR_ROLE, options.hba.replicationUser]);
  await applyDoor("shut", options);
  let proven = false;
  for (;;) {
    if (!proven) {
      const answer = await probe(options.target, PROBE_TIMEOUT_MS);
      proven = answer.kind === "shut";
      if (!proven && deadline.hasPassed()) throw unproven("shut", options, answer);
    }
    // End sessions before the proof too: if all connections are taken, the probe gets none. Do it again after the
    // proof: an older connection may send its startup packet only now, and the view does not show it until then.
    const { sessions, undecided } = await listClients({ ...options, sightings, ours });
    const waiting = (await options.waitingForQuorum?.()) ?? NONE;
    for (const session of sessions) if (!waiting.has(session.pid) && signal(session, "SIGTERM")) ended.add(session.pid);
    // Do not wait for processes that start after the proof: they meet the shut door, and clients may retry for ever.
    if (proven && (await untilGone([...sessions, ...undecided], deadline))) return { ended: ended.size };
    if (deadline.hasPassed()) {
      const pids = [...sessions, ...undecided].filter(isRunning).map(({ pid }) => pid);
      throw new Error(
        `the door is shut, but sessions ${pids.join(", ")} did not end within ${options.deadlineMs} ms; fence this Postgres`,
      );
    }
    await delay(PROBE_PAUSE_MS);
  }
}

/** Waits for these processes alone, which is cheaper than to list all. False: some still run, so list all again. */
function untilGone(processes: readonly ProcessId[], deadline: Deadline): Promise<boolean> {
  return pollUntil(deadlineAfter(Math.min(deadline.leftMs(), LOOK_AGAIN_MS)), 1, () => !processes.some(isRunning));
}

/** Lets clients in. Resolves when Postgres asks the probe for a password. */
export async function openDoor(options: DoorOptions): Promise<void> {
  const deadline = deadlineAfter(options.deadlineMs);
  await applyDoor("open", options);
  for (;;) {
    const answer = await probe(options.target, PROBE_TIMEOUT_MS);
    if (answer.kind === "open") return;
    if (deadline.hasPassed()) throw unproven("open", options, answer);
    await delay(PROBE_PAUSE_MS);
  }
}

async function applyDoor(door: "shut" | "open", options: DoorOptions): Promise<void> {
  await writeHba(options.hbaFile, { ...options.hba, door }, options.user);
  const postmaster = identify(options.postmasterPid);
  if (postmaster === null || !signal(postmaster, "SIGHUP")) {
    throw new Error(
      `the door cannot be set to ${door}: postmaster ${options.postmasterPid} is gone; start Postgres again`,
    );
  }
}

/** A reload also "succeeds" with a broken hba file, and the old one stays in force. Only the probe notices. */
function unproven(door: "shut" | "open", options: DoorOptions, answer: ProbeAnswer): Error {
  const seen = answer.kind === "unknown" ? answer.reason : `it is still ${answer.kind}`;
  return new Error(
    `the door is not ${door} after ${options.deadlineMs} ms: ${seen}; look for "${options.hbaFile}" in Postgres' log, and check postgres.hba`,
  );
}
