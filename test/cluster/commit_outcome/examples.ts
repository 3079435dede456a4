/** Runs the examples of docs/connecting/connection-strings.md#outcome-of-an-interrupted-commit as printed, each in its own process. */
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { skipUnless } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";
import { HEAL_MS } from "../harness/cluster.js";

const PAGE = await readFile(new URL("../../../docs/connecting/connection-strings.md", import.meta.url), "utf8");
const JAR = "/usr/share/java/postgresql.jar";
const PYTHON = ["python3", "/usr/bin/python3"].find((each) => spawnSync(each, ["-c", "import psycopg"]).status === 0);

function printed(language: string): string {
  const code = new RegExp(`\`\`\`${language}\\n(.*?)\`\`\``, "s").exec(PAGE)?.[1];
  if (code === undefined) throw new Error(`connection-strings.md has no example in ${language}`);
  return code;
}

async function linesOf(command: string, ...args: string[]): Promise<string[]> {
  return (await promisify(execFile)(command, args, { timeout: HEAL_MS })).stdout.trim().split("\n");
}

/** `run` pays the amounts from 1 to `count`, and returns the results. */
export const EXAMPLES = [
  {
    name: "node-postgres",
    needs: {},
    run(uri: string, count: number) {
      const main = `
        import pg from "pg";
        const pool = new pg.Pool({ connectionString: "${uri}" });
        for (let n = 1; n <= ${count}; n++) console.log(await pay(pool, n));
        await pool.end();`;
      return linesOf(process.execPath, "--input-type=module", "-e", printed("js") + main);
    },
  },
  {
    name: "psycopg",
    needs: skipUnless(PYTHON !== undefined, "python3-psycopg is not installed"),
    run: (uri: string, count: number) =>
      linesOf(PYTHON ?? "", "-c", `${printed("python")}\nfor n in range(${count}): print(pay("${uri}", n + 1))`),
  },
  {
    name: "JDBC",
    needs: skipUnless(existsSync(JAR), "libpostgresql-jdbc-java is not installed"),
    async run(uri: string, count: number) {
      const file = join(await tempDir(), "Example.java");
      const source = `
        import java.sql.SQLException;
        import java.util.concurrent.locks.LockSupport;
        import javax.sql.DataSource;
        class Example {
          ${printed("java")}
          public static void main(String[] args) throws SQLException {
            var pool = new org.postgresql.ds.PGSimpleDataSource();
            pool.setURL("jdbc:${uri}");
            for (int n = 1; n <= ${count}; n++) System.out.println(pay(pool, n));
          }
        }`;
      await writeFile(file, source);
      return linesOf("java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", JAR, file);
    },
  },
];

/** A proxy that drops one message of each successive payment's COMMIT, and counts the requests for an outcome. */
export async function lossyProxy(port: number, losses: ("request" | "reply" | "nothing")[]) {
  const asked = new Set<string>();
  const server = createServer((client) => {
    const upstream = connect(port, HOST);
    let isPaying = false;
    let loses: string | undefined;
    const close = () => [client.destroy(), upstream.destroy()];
    for (const socket of [client, upstream]) socket.on("error", close).on("close", close);
    client.on("data", (bytes) => {
      for (const [token] of bytes.toString("latin1").matchAll(/:[0-9a-f]{16}:\d+:/g)) asked.add(token);
      isPaying ||= bytes.includes("INSERT");
      if (isPaying && bytes.includes("COMMIT")) [isPaying, loses] = [false, losses.shift()];
      if (loses === "request") close();
      else upstream.write(bytes);
    });
    upstream.on("data", (bytes) => (loses === "reply" ? close() : client.write(bytes)));
  });
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  onTestFinished(() => void server.close());
  const address = `${HOST}:${(server.address() as AddressInfo).port}`;
  return { uri: `postgresql://${address}/postgres?user=app&sslmode=disable`, asked };
}
