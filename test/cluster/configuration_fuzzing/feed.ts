import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { waitFor } from "../harness/waiting.js";
import { SETTLE_TIMEOUT_MS } from "./cluster.js";
import type { OperationContext } from "./operations.js";
import { tableOf } from "./part.js";

const PUBLICATION = "world_rows";

interface Line {
  readonly kind: string;
  readonly row?: Readonly<Record<string, string | null>>;
}

/** Checks that a CDC consumer receives a snapshot of the application's table, and then its changes. */
export async function verifyFeed({ cluster, application, leader }: OperationContext): Promise<void> {
  const { names } = cluster.world;
  const create = `drop publication if exists ${PUBLICATION}; create publication ${PUBLICATION} for table ${tableOf(names)}`;
  // Marks the DDL as a migration, in case an event trigger rejects other DDL (parts/customizations.ts).
  const migration = `do $do$ begin perform set_config('app.migration', 'on', true); ${create}; end $do$`;
  await cluster.sql(leader, [{ sql: migration }]);
  const args = [
    "feed",
    PUBLICATION,
    "--snapshot",
    "--ack",
    "written",
    "-d",
    names.database,
    "-c",
    cluster.tested.home.config,
  ];
  const child = spawn(process.execPath, [quorateCommand(), ...args], { stdio: ["ignore", "pipe", "pipe"] });
  const exited = once(child, "close");
  const received = new Set<number>();
  const columns = new Set<string>();
  let output = "";
  child.stderr.on("data", (chunk: Buffer) => {
    output = (output + chunk.toString()).slice(-1000);
  });
  createInterface({ input: child.stdout }).on("line", (text) => {
    const line = JSON.parse(text) as Line;
    if (line.kind !== "insert") return;
    received.add(Number(line.row?.n));
    columns.add(
      Object.keys(line.row ?? {})
        .sort()
        .join(),
    );
  });
  try {
    await waitFor(
      () => `the feed to start: ${output}`,
      SETTLE_TIMEOUT_MS,
      () => requireRunning(child.exitCode, output) && received.size > 0,
    );
    await application.waitForWrites(SETTLE_TIMEOUT_MS);
    const expected = [...application.ledger.get("acked")];
    const missing = () => expected.filter((n) => !received.has(n));
    const what = () => `the feed to deliver ${missing().length} acknowledged rows: ${output}`;
    await waitFor(what, SETTLE_TIMEOUT_MS, () => requireRunning(child.exitCode, output) && missing().length === 0);
    if (columns.size > 1)
      throw new Error(`the snapshot and the changes have different columns: ${[...columns].join(" | ")}`);
  } finally {
    child.kill("SIGTERM");
    await exited;
  }
}

function requireRunning(code: number | null, output: string): true {
  if (code !== null) throw new Error(`quorate feed exited with code ${code}: ${output}`);
  return true;
}
