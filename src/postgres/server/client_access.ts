/**
 * Controls client access through a managed pg_hba.conf and a reload. While access is closed, only the sidecar and the
 * followers can connect. Each change is verified by connecting as a client: design/sessions.md#client-access
 */

import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { type Deadline, deadlineAfter, pollUntil, pollValue } from "../../platform/polling.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { ProcessId } from "../../platform/process/proc_table.js";
import { identify, isRunning, signal } from "../../platform/process/proc_table.js";
import { SIDECAR_MAP, SUPERUSER_MAP } from "../ident_lines.js";
import { SIDECAR_ROLE } from "../session/local_connector.js";
import type { Session } from "../session/session.js";
import type { ProbeResponse, ProbeTarget } from "../session/startup_probe.js";
import { PROBE_ROLE, probe } from "../session/startup_probe.js";
import { MIGRATION_DATABASE } from "../sql/migration_state.js";
import { FEED_ROLE } from "../sql/roles.js";
import { listClients } from "./client_backends.js";
import { generatedText, writeGeneratedFile } from "./generated_file.js";

export interface HbaOptions {
  readonly clientAccess: "closed" | "open";
  readonly superuser: string;
  readonly replicationUser: string;
  /** The lines of `postgres.hba`. If there are none, all clients authenticate with SCRAM. */
  readonly userLines?: readonly string[];
  /** Whether the running postmaster has a socket that other OS users can reach. Never taken from the configuration. */
  readonly hasPublicSocket?: boolean;
  /**
   * Rejects unencrypted connections of the replication role while client access is open. An older sidecar that
   * reattaches to the server rewrites the file only in that state.
   */
  readonly requiresTls?: boolean;
}

/** Rejects every connection that no earlier line matches. */
export const REJECT_ALL: readonly string[] = [
  "local all all reject",
  "local replication all reject",
  "host all all all reject",
  "host replication all all reject",
];

/**
 * Quotes a role name, so that a keyword such as `all` is treated as a name. pg_hba.conf has no escapes inside quotes.
 */
function quoteRole(name: string): string {
  if (!/^[A-Za-z_][A-Za-z0-9_$-]*$/.test(name))
    throw new Failure("invalid_role_name", `could not use role name ${JSON.stringify(name)} in pg_hba.conf`, {
      hint: "use only letters, digits and underscores",
    });
  return `"${name}"`;
}

/** The sidecar's role has no password, so it is rejected over TCP before a user's `trust` line can match. */
const SIDECAR_LINES = [
  `local all "${SIDECAR_ROLE}" trust`,
  `local replication "${SIDECAR_ROLE}" trust`,
  `host all "${SIDECAR_ROLE}" all reject`,
  `host replication "${SIDECAR_ROLE}" all reject`,
  // The sidecar reads this database as its owner. Anyone with access to the private socket can log in as a superuser
  // anyway.
  `local "${MIGRATION_DATABASE}" all trust`,
];

/**
 * pg_hba.conf cannot distinguish sockets, so with a public one these lines replace all that use `trust`. While access is
 * closed, the superuser is rejected like any client, except while the sidecar falls back to it (`IdentFile.withRole`).
 */
function peerLines(superuser: string, clientAccess: HbaOptions["clientAccess"]): readonly string[] {
  const map = clientAccess === "open" ? SUPERUSER_MAP : SIDECAR_MAP;
  return [
    `local all ${superuser} peer map=${map}`,
    `local replication ${superuser} peer map=${map}`,
    ...SIDECAR_LINES.map((line) => line.replace(/ trust$/, ` peer map=${SIDECAR_MAP}`)),
  ];
}

/** For a sidecar that is locked out: design/sessions.md#lockout */
function rulesetReadersLine({ replicationUser, hasPublicSocket }: HbaOptions): string {
  const method = hasPublicSocket === true ? `peer map=${SIDECAR_MAP}` : "trust";
  return `local postgres ${quoteRole(replicationUser)},${quoteRole(FEED_ROLE)} ${method}`;
}

/** The rules that apply if `postgres.hba` is empty. A local client needs the same password as over TCP. */
export function defaultHbaLines(hasPublicSocket: boolean): readonly string[] {
  return [...(hasPublicSocket ? ["local all all scram-sha-256"] : []), "host all all all scram-sha-256"];
}

/**
 * Builds pg_hba.conf. The sidecar's role and the configured superuser are trusted on the local socket. Its directory
 * has mode 0700 and belongs to PostgreSQL's OS user, which protects it as `peer` would, but also works for a sidecar
 * running as root.
 */
export function hbaContent(options: HbaOptions): string {
  const superuser = quoteRole(options.superuser);
  const { hasPublicSocket = false } = options;
  const managedLines = [
    ...(hasPublicSocket
      ? peerLines(superuser, options.clientAccess)
      : [...SIDECAR_LINES, `local all ${superuser} trust`, `local replication ${superuser} trust`]),
    ...(options.requiresTls === true && options.clientAccess === "open"
      ? [`hostnossl replication,postgres ${quoteRole(options.replicationUser)} all reject`]
      : []),
    `host replication ${quoteRole(options.replicationUser)} all scram-sha-256`,
  ];
  const userLines = options.userLines ?? [];
  const clientLines =
    options.clientAccess === "closed"
      ? [rulesetReadersLine(options), ...REJECT_ALL]
      : [
          // For pg_rewind, which reads files that this role can stream anyway.
          `host postgres ${quoteRole(options.replicationUser)} all scram-sha-256`,
          `local all ${PROBE_ROLE} scram-sha-256`,
          `host all ${PROBE_ROLE} samehost scram-sha-256`,
          ...(userLines.length > 0 ? userLines : defaultHbaLines(hasPublicSocket)),
        ];
  return generatedText([...managedLines, ...clientLines]);
}

/** Replaces pg_hba.conf atomically. PostgreSQL reads it at the next reload or start. */
export async function writeHba(hbaFile: string, options: HbaOptions, user: OsUser): Promise<void> {
  await writeGeneratedFile(hbaFile, hbaContent(options), user);
}

export interface ClientAccessOptions {
  readonly hbaFile: string;
  readonly hba: Omit<HbaOptions, "clientAccess">;
  readonly user: OsUser;
  readonly postmasterPid: number;
  /** Where the probe connects. */
  readonly target: ProbeTarget;
  readonly deadlineMs: number;
}

export interface CloseClientAccessOptions extends ClientAccessOptions {
  /** The sidecar's session, which is spared and used to identify auxiliary processes. */
  readonly session: Session;
  /** Other sidecar backends to spare. */
  readonly spare?: readonly number[];
  /** Called before each round. Returns the sessions whose commit has begun. They are awaited until the deadline. */
  readonly committing?: () => Promise<ReadonlyMap<number, "spare" | "terminate">>;
  /**
   * Whether to terminate walsenders too. `ours` spares those of followers and the sidecar, which may connect while
   * access is closed.
   */
  readonly walsenders: "keep" | "end" | "ours";
}

const PROBE_PAUSE_MS = 2;
/** Within this time a new process shows whether it is auxiliary. */
const RELIST_INTERVAL_MS = 10;
const PROBE_TIMEOUT_MS = 1_000;
/** A session normally exits within a few milliseconds of SIGTERM. */
export const SESSION_EXIT_MS = 300;

/**
 * Closes client access and terminates all client sessions. Resolves when the probe is rejected and no session can run
 * another statement. That includes one which has received the signal but is stuck in a call that PostgreSQL cannot
 * interrupt, such as the connection attempt of a foreign data wrapper: it exits when that call returns.
 *
 * Uses SIGTERM, because a backend killed with SIGKILL takes the whole server down. SIGTERM also makes a commit that is
 * waiting for its quorum visible. A leader is therefore fenced instead, or `committing` protects such sessions
 * until their commits are decided: design/postgres.md#trap-19
 */
export async function closeClientAccess(options: CloseClientAccessOptions): Promise<{ readonly ended: number }> {
  const deadline = deadlineAfter(options.deadlineMs);
  /** The signalled sessions, and for how long each is awaited. */
  const ended = new Map<number, Deadline>();
  const untitledCounts = new Map<string, number>();
  // Excludes the configured superuser, since a subscriber using it would receive changes that no quorum has.
  const ours = new Set([SIDECAR_ROLE, options.hba.replicationUser]);
  await applyClientAccess("closed", options);
  let confirmed = false;
  for (;;) {
    if (!confirmed) {
      const probeResult = await probe(options.target, PROBE_TIMEOUT_MS);
      confirmed = probeResult.kind === "closed";
      if (!confirmed && deadline.hasPassed()) throw notConfirmedError("closed", options, probeResult);
    }
    // Terminate sessions before the change is confirmed, since the probe needs a free connection slot. Repeat
    // afterwards, since an older connection may send its startup packet late and is not in pg_stat_activity until then.
    const { sessions, undecided } = await listClients({ ...options, untitledCounts, ours });
    const committing = await options.committing?.();
    for (const session of sessions)
      if (committing?.get(session.pid) !== "spare" && signal(session, "SIGTERM") && !ended.has(session.pid))
        ended.set(session.pid, deadlineAfter(SESSION_EXIT_MS));
    const awaited = [
      ...sessions.filter(({ pid }) => committing?.has(pid) || !ended.get(pid)?.hasPassed()),
      ...undecided,
    ];
    // Ignore processes that start after the confirmation. They are rejected anyway, and clients may retry forever.
    if (confirmed && (await waitForExit(awaited, deadline))) return { ended: ended.size };
    if (deadline.hasPassed()) {
      const pids = awaited.filter(isRunning).map(({ pid }) => pid);
      throw new Error(
        `could not terminate client sessions ${pids.join(", ")} within ${options.deadlineMs} ms after closing ` +
          "client access; PostgreSQL must be fenced",
      );
    }
    await delay(PROBE_PAUSE_MS);
  }
}

/** Polls only these processes, which is cheaper than listing all. Returns false if some are still running. */
function waitForExit(processes: readonly ProcessId[], deadline: Deadline): Promise<boolean> {
  return pollUntil(
    deadlineAfter(Math.min(deadline.remainingMs(), RELIST_INTERVAL_MS)),
    1,
    () => !processes.some(isRunning),
  );
}

/** Opens client access. Resolves when PostgreSQL requests a password from the probe. */
export async function openClientAccess(options: ClientAccessOptions): Promise<void> {
  const deadline = deadlineAfter(options.deadlineMs);
  await applyClientAccess("open", options);
  const read = () => probe(options.target, PROBE_TIMEOUT_MS);
  const probeResult = await pollValue(deadline, PROBE_PAUSE_MS, read, ({ kind }) => kind === "open");
  if (probeResult.kind !== "open") throw notConfirmedError("open", options, probeResult);
}

async function applyClientAccess(clientAccess: "closed" | "open", options: ClientAccessOptions): Promise<void> {
  await writeHba(options.hbaFile, { ...options.hba, clientAccess }, options.user);
  const postmaster = identify(options.postmasterPid);
  if (postmaster === null || !signal(postmaster, "SIGHUP")) {
    throw new Error(
      `could not ${clientAccess === "closed" ? "close" : "open"} client access: postmaster ${options.postmasterPid} is not ` +
        "running",
    );
  }
}

/** A reload with an invalid pg_hba.conf keeps the old rules without failing. Only the probe detects this. */
function notConfirmedError(
  clientAccess: "closed" | "open",
  options: ClientAccessOptions,
  probeResult: ProbeResponse,
): Error {
  const detail =
    probeResult.kind === "unknown"
      ? probeResult.reason
      : `PostgreSQL still ${probeResult.kind === "open" ? "accepts" : "rejects"} clients`;
  return new Failure(
    "CLIENT_ACCESS_FAILED",
    `could not ${clientAccess === "closed" ? "close" : "open"} client access within ${options.deadlineMs} ms: ` +
      `${detail}`,
    { hint: `search the PostgreSQL log for "${options.hbaFile}", and check postgres.hba` },
  );
}
