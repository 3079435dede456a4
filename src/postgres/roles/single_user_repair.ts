/**
 * Restores the sidecar's role in single-user mode, which needs no role that can log in:
 * design/sessions.md#lockout
 */

import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { escapeLiteral } from "pg";
import { Failure } from "../../core/failure.js";
import { postgresEnvironment } from "../../platform/process/child_environment.js";
import { runSingleUser } from "../binaries/single_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { restoreStandbySignal } from "../replication/promote.js";
import { sweepOrphans } from "../server/fence.js";
import { readStartParameters } from "../server/settings_file.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { FALLBACK_DATABASE, MAIN_DATABASE, SIDECAR_ROLE } from "../session/local_connector.js";
import { sqlParameters } from "../session/startup_options.js";
import { createSidecarRole, ROLE_FACTS, removePassword, renameRole, restoreRole } from "../sql/roles.js";

type Server = Pick<SafeStartOptions, "binaries" | "dataDir" | "user">;

const STALL_MS = 600_000;
const STDERR_BYTES = 2_000;

/** The repair must not depend on the user's extensions, which may intercept ALTER ROLE, or on huge pages. */
const MINIMAL_SERVER = { shared_preload_libraries: "", huge_pages: "off", shared_buffers: "16MB", wal_buffers: "-1" };

const ROLE_STATE = `
  select case when name is null then 'missing' when shared then 'shared' else 'own' end as role_state
    from (${ROLE_FACTS.replace("$1", `array[${escapeLiteral(SIDECAR_ROLE)}]`)}) as facts`;

/**
 * Only for the node that was promoted in this term, after a clean shutdown: the commit is on that term's timeline.
 * Changes no other role. Returns a description for the log.
 */
export async function restoreRoleInSingleUserMode(start: Server, signal: AbortSignal): Promise<string> {
  const { dataDir, user } = start;
  try {
    await sweepOrphans({ dataDir });
    await rm(join(dataDir, "standby.signal"), { force: true });
    // Only the main database shows which of the role's objects are the sidecar's tables.
    const output = await runTransaction(start, MAIN_DATABASE, ROLE_STATE, signal)
      .then((text) => ({ database: MAIN_DATABASE, text }))
      .catch(async (error: unknown) => {
        if (!/database "\w+" does not exist/.test(String(error))) throw error;
        return {
          database: FALLBACK_DATABASE,
          text: await runTransaction(start, FALLBACK_DATABASE, ROLE_STATE, signal),
        };
      });
    const { statements, outcome } = repairFor(/role_state = "(\w+)"/.exec(output.text)?.[1]);
    await runTransaction(start, output.database, statements.join("; "), signal);
    return `no superuser of the sidecar could log in, so role ${SIDECAR_ROLE} was ${outcome} in single-user mode`;
  } finally {
    await restoreStandbySignal(dataDir, user);
  }
}

function repairFor(state: string | undefined) {
  const create = createSidecarRole(SIDECAR_ROLE);
  if (state === "missing") return { statements: [create], outcome: "created" };
  if (state === "own")
    return { statements: [restoreRole(SIDECAR_ROLE, "superuser"), removePassword(SIDECAR_ROLE)], outcome: "restored" };
  if (state !== "shared") throw new Error(`could not read the attributes of role ${SIDECAR_ROLE} in single-user mode`);
  // Its members would become superusers. No administrator can rename it while the cluster is down.
  const name = `renamed_${SIDECAR_ROLE}_${randomBytes(4).toString("hex")}`;
  return {
    statements: [renameRole(SIDECAR_ROLE, name), create],
    outcome: `renamed to ${name}, because it has members or owns objects, and created again`,
  };
}

/** Runs one transaction, with the parameters of the last start, which pg_control records. Returns the output. */
async function runTransaction(start: Server, database: string, sql: string, signal: AbortSignal) {
  const { binaries, dataDir } = start;
  const { state } = await readControlData(dataDir);
  // Crash recovery could end before WAL that followers have received.
  if (state !== "shut down") throw new Error(`could not start single-user mode: the server's state is "${state}"`);
  const session = sqlParameters(binaries.major, {
    ...MINIMAL_SERVER,
    synchronous_commit: "local",
    exit_on_error: "on",
    log_destination: "stderr",
  });
  const parameters = [...(await readStartParameters(dataDir)), ...Object.entries(session)];
  const args = parameters.flatMap(([name, value]) => ["-c", `${name}=${value}`]);
  const run = { env: postgresEnvironment(process.env), signal, stallMs: STALL_MS, tailBytes: { stderr: STDERR_BYTES } };
  const { failure, stdout, stderr } = await runSingleUser(start, { database, args, sql }, run);
  if (failure === null) return stdout;
  throw new Failure(
    "role_not_restored",
    `could not restore role ${SIDECAR_ROLE} in single-user mode (${failure}): ${stderr.trim()}`,
  );
}
