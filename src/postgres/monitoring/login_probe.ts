import { type Client, DatabaseError } from "pg";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";
import { probeTcp } from "../../platform/tcp_probe.js";
import { connectRemoteWithinBudget, lookupFor, type Target } from "../session/connect_remote.js";
import { DATABASE_REFUSED, isFull, MAIN_DATABASE } from "../session/local_connector.js";
import { ScramClient } from "../session/scram_client.js";
import type { ServerAddress } from "../session/server_address.js";
import { roleOptions } from "../session/startup_options.js";
import { PROBE_ROLE } from "../session/startup_probe.js";
import type { PathResult } from "./client_path_monitor.js";
import { isRejection, isTimeout } from "./connect_probe.js";
import { hasHungDiskNotice } from "./hung_disk_notice.js";

const LOGIN_TIMEOUT_MS = 2_000;
const TCP_TIMEOUT_MS = 1_000;
/** System errors, internal errors such as a library that cannot be loaded, and file permissions. */
const HOST_FAULT = /^(58|XX|42501)/;

/** The server's own sidecar detects a hang. */
interface SupervisedProbe {
  readonly kind: "supervised";
}

/** The server has no sidecar that could detect a hang, so the probe must. */
interface UnsupervisedProbe {
  readonly kind: "unsupervised";
  /** A login that takes this long fails. */
  readonly hangMs: number;
  /** Whether this node's data disk works. A fault that all nodes have is no reason for a failover. */
  readonly hasWorkingDisk: () => Promise<boolean>;
}

export type ProbeMode = SupervisedProbe | UnsupervisedProbe;

type Connect = (timeoutMs: number, more?: { readonly replication: string }) => Promise<Client>;

/** Never rejects. The role must not be a superuser, because a session library or login trigger can run user code. */
export async function loginProbe(
  address: ServerAddress,
  user: string,
  password: string,
  mode: ProbeMode,
): Promise<PathResult> {
  const login = {
    user,
    password,
    database: MAIN_DATABASE,
    application_name: PROBE_ROLE,
    // The owner of the database could set this parameter.
    options: roleOptions({ local_preload_libraries: "" }),
  };
  const connect: Connect = async (timeoutMs, more) => {
    const create = (target: Target) => new ScramClient({ ...target, ...login, ...more });
    return (await connectRemoteWithinBudget(address, create, timeoutMs)).client;
  };
  return mode.kind === "supervised" ? probeSupervised(connect, address) : probeUnsupervised(connect, mode);
}

async function probeSupervised(connect: Connect, address: ServerAddress): Promise<PathResult> {
  try {
    await (await connect(LOGIN_TIMEOUT_MS)).end();
    return { kind: "passed" };
  } catch (error) {
    // Overload follows the clients to any node. The server's own probes detect a hang.
    if (isTimeout(error) && (await acceptsTcp(address))) return { kind: "unknown" };
    return classifyLoginError(error);
  }
}

async function probeUnsupervised(connect: Connect, probe: UnsupervisedProbe): Promise<PathResult> {
  try {
    return (await findHungDisk(await connect(probe.hangMs), probe)) ?? { kind: "passed" };
  } catch (error) {
    // A hung disk can occupy all threads of this sidecar, and SCRAM needs one.
    if (isTimeout(error) && !(await probe.hasWorkingDisk())) return { kind: "unknown" };
    const result = classifyLoginError(error);
    if (!isFull(error)) return result;
    // Clients pile up behind a hung disk. A walsender does not count against max_connections.
    const walsender = await connect(probe.hangMs, { replication: "database" }).catch(() => null);
    return (walsender && (await findHungDisk(walsender, probe))) ?? result;
  }
}

/** Closes the client. @returns null unless the server's data disk hangs. A failed query is no evidence of that. */
async function findHungDisk(client: Client, { hangMs, hasWorkingDisk }: UnsupervisedProbe): Promise<PathResult | null> {
  const hasNotice = await withTimeout(hasHungDiskNotice(client), hangMs, () => false).catch(() => false);
  await client.end();
  if (!hasNotice) return null;
  if (!(await hasWorkingDisk())) return { kind: "unknown" };
  return { kind: "failed", error: "the disk of its data directory hangs or fails", failsLogin: false };
}

export function classifyLoginError(error: unknown): PathResult {
  if (!(error instanceof DatabaseError)) return { kind: "failed", error: errorMessage(error), failsLogin: false };
  // Only this database or this role is affected, equally on all nodes. The path to the server works.
  if (isRejection(error)) return { kind: hasCode(error, "42501", ...DATABASE_REFUSED) ? "passed" : "unknown" };
  // An error with a context comes from a login trigger.
  if (!HOST_FAULT.test(error.code ?? "") || error.where !== undefined) return { kind: "unknown" };
  return { kind: "failed", error: `${error.message} (SQLSTATE ${error.code})`, failsLogin: true };
}

async function acceptsTcp(address: ServerAddress): Promise<boolean> {
  const { host, port } = address;
  return (await probeTcp({ host, port, lookup: lookupFor(address) }, TCP_TIMEOUT_MS)) === "accepted";
}
