import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pause } from "../../src/local_cluster/waiting.js";
import { ROLE } from "../rto/clients.js";
import type { Application } from "./application.js";
import type { Result } from "./matrix.js";
import { settle, untilSleeping } from "./recovery.js";
import type { Site } from "./routes.js";
import { signalGroup } from "./services.js";

/** Longer than any timeout or series of keepalives in the settings. */
const STALL_MS = 20_000;
const ROW_BYTES = 16_000;
/** Both exceed the socket buffers. */
const RESULT_ROWS = 1000;
const COPY_ROWS = 4000;

const WAIT = "pg_advisory_xact_lock_shared(1)";

/**
 * Checks that no timeout ends healthy work. A query waits for a lock, and then sends a large result to an application
 * that is frozen. Meanwhile, the server stops reading in the middle of a COPY from psql. The manual states that this
 * needs a proxy, so the direct route runs no COPY.
 */
export async function checkSlowStatements(
  site: Site,
  applications: readonly Application[],
): Promise<readonly Result[]> {
  const { cluster, signal } = site;
  const primary = await cluster.session(cluster.node("n1"));
  await primary.query(`select pg_advisory_lock(1);
    create table copied (line text check (${WAIT} is not null)); grant insert on copied to ${ROLE}`);
  const file = join(cluster.home.dir, "copy");
  await writeFile(file, `${"x".repeat(ROW_BYTES)}\n`.repeat(COPY_ROWS));

  const statements: { application: Application; failure: string | null; isDone: boolean }[] = [];
  const start = async (application: Application, name: string, sql: string, rows: number) => {
    const statement: (typeof statements)[number] = { application, failure: `${name} did not finish`, isDone: false };
    statements.push(statement);
    const reply = await application.execute("pooled", sql);
    statement.failure = "rows" in reply && reply.rows === rows ? null : `${name} returned ${JSON.stringify(reply)}`;
    statement.isDone = true;
  };
  const query = `select $1::text, repeat('x', ${ROW_BYTES}) from ${WAIT}, generate_series(1, ${RESULT_ROWS})`;
  for (const application of applications) {
    void start(application, "the query", query, RESULT_ROWS);
    if (application.driver === "libpq" && application.route !== "direct")
      void start(application, "COPY", `\\copy copied from '${file}'`, COPY_ROWS);
  }
  await untilSleeping(primary, statements.length, signal);
  await pause(STALL_MS, signal);
  for (const { service } of applications) signalGroup(service, "SIGSTOP");
  await primary.query("select pg_advisory_unlock(1)");
  await pause(STALL_MS, signal);

  const results: Result[] = [];
  // One at a time, so that the burst does not starve the sidecars.
  for (const application of applications) {
    const { driver, route, service } = application;
    const own = statements.filter((statement) => statement.application === application);
    signalGroup(service, "SIGCONT");
    await settle(site, () => own.every(({ isDone }) => isDone));
    results.push({
      driver,
      route,
      column: "slow",
      failure: own.find(({ failure }) => failure !== null)?.failure ?? null,
    });
  }
  return results;
}
