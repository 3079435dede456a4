import { execFileSync } from "node:child_process";
import { copyFile, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { registerReport } from "../../../src/commands/report.js";
import { loadConfig } from "../../../src/config/load.js";
import { configurationText } from "../../../src/features/reload/reloadable.js";
import { reportShape } from "../../../src/json_output/support_bundle_schemas.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { RecentLines } from "../../../src/platform/telemetry/recent_lines.js";
import { buildNodeReport } from "../../../src/sidecar/node/node_report.js";
import { RecentHistory } from "../../../src/sidecar/node/recent_history.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { statusOf } from "../cli/statuses.js";
import { closeAll, createPeer } from "../grpc/test_peers.js";
import { term } from "../sidecar/charts/fixtures.js";

afterEach(closeAll);

const HTML = "<img src=x onerror=alert(1)>";
/** Matches every secret in the fixtures. */
const SECRET = /geheim/i;

/** Writes a configuration that contains many secrets, and names that look like HTML. */
async function configWithSecrets() {
  const rootDir = await tempDir();
  const ports = await freePorts(2);
  await writeFile(join(rootDir, "superuser"), "geheim-of-a-file\n", { mode: 0o600 });
  const file = join(rootDir, "quorate.yaml");
  const nodes = ports.map(
    (port, i) =>
      `  n${i + 1}: { host: 127.0.0.1, port: ${port}, data_dir: ${rootDir}/n${i + 1}, labels: { zone: "${HTML}" }, postgres: { port: ${50 + i} } }`,
  );
  await writeFile(
    file,
    `cluster: shop
nodes:
${nodes.join("\n")}
policy: majority
callbacks: { on_start: "/opt/notify --token GeheimToken" }
postgres:
  superuser: { password_file: superuser }
  hba: ["host all all 10.0.0.0/8 ldap ldapserver=x ldapbindpasswd=geheim-of-ldap"]
  settings:
    work_mem: 8MB
    archive_command: "AWS_SECRET=geheim-of-s3 aws s3 cp %p s3://bucket/%f"
    my.api_key: geheim-of-an-extension
    my.licence: geheim-under-an-unusual-name
`,
  );
  return { home: rootDir, file, ports };
}

const LOGGED = [
  { msg: "archiving fails: AWS_SECRET=geheim-of-s3 aws s3 cp pg_wal/1 s3://bucket/1" },
  { msg: "callbacks.on_start failed for leader: exit code 1: geheim; run it by hand: /opt/notify --token GeheimToken" },
  { msg: "no connection to postgresql://app:geheim@db/shop" },
  { msg: "it failed", err: { message: "duplicate key", detail: "Key (mail)=(geheim@example.org) already exists" } },
  { msg: `${HTML} is no node, and geheim-of-a-file no password` },
].map((line) => JSON.stringify({ level: "warn", time: new Date().toISOString(), node: "n1", ...line }));

/** Starts a fake sidecar n1 that has loaded `file` and has logged secrets. */
async function serveN1(file: string, port: number): Promise<void> {
  const read = await loadConfig({ file, env: {}, secrets: "read" });
  const node = read.kind === "loaded" ? read.config.nodes[0] : undefined;
  if (read.kind !== "loaded" || node === undefined) throw new Error(JSON.stringify(read));
  const { config } = read;
  const lines = new RecentLines();
  for (const line of LOGGED) lines.add(line);
  const status = statusOf({}, { n1: { why_not: HTML } });
  const recentHistory = new RecentHistory({
    statusKey: () => "",
    snapshot: () => status as never,
    nowMs: () => Date.now(),
  });
  recentHistory.poll();
  const environment = {
    programs: { binaries: { version: "15.18", source: "path" } },
    credentials: { current: () => ({ superuserPassword: "geheim-made", replicationPassword: "geheim-made-too" }) },
  } as never;
  const terms = [term(3, "n1", 0, { cause: HTML })].map((entry) => ({ ...entry, ...NO_DETAILS }));
  await createPeer({
    id: "n1",
    port,
    peers: [],
    snapshot: () => JSON.stringify(status),
    history: async () => JSON.stringify({ schema: "quorate.history/1", cluster: "shop", node: "n1", terms }),
    configuration: () => configurationText(config, "n1"),
    report: () => buildNodeReport({ config, node, version: "1.2.3", environment, recentHistory, lines }),
  }).transport.start();
}

const NO_DETAILS = { ended_at: null, lsn: null, coordinator: null, recruited: null };

const report = (file: string, ...args: string[]) =>
  cli(["support-bundle", "-c", file, ...args], [registerReport], { SOME_TOKEN: "geheim-of-the-environment" });

/** Extracts the archive with the system's `tar`, and returns the contents by path. */
async function extract(archive: string): Promise<ReadonlyMap<string, string>> {
  const dir = `${archive}.d`;
  await mkdir(dir);
  execFileSync("tar", ["-xzf", archive, "-C", dir, "--strip-components=1"]);
  const entries = await readdir(dir, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return new Map(
    await Promise.all(files.map(async (path) => [path.slice(dir.length + 1), await readFile(path, "utf8")] as const)),
  );
}

test("the archive contains the collected data without secrets, and lists what is missing", async () => {
  const { home: rootDir, file, ports } = await configWithSecrets();
  await serveN1(file, ports[0] ?? 0);
  const log = join(rootDir, "n2.log");
  await writeFile(log, `${LOGGED.join("\n").replaceAll('"n1"', '"n2"')}\nError: the end\n`);
  const archive = join(rootDir, "r.tar.gz");
  const { code, stdout } = await report(file, "--output", archive, "--log", log, "--json");
  expect(code).toBe(0);
  const json = reportShape.parse(JSON.parse(stdout));
  const files = await extract(archive);
  expect([...files.keys()].sort()).toEqual([...json.files].sort());
  for (const [path, text] of files) expect(text, path).not.toMatch(SECRET);
  expect(json.missing).toContainEqual(
    expect.objectContaining({
      what: expect.stringMatching(/^n2\b/),
      reason: expect.stringContaining(`127.0.0.1:${ports[1]}`),
    }),
  );
  expect(files.get("n1/log.txt")).toContain("it failed: duplicate key");
  expect(files.get("n2/log.txt")).toMatch(/Error: the end\n$/);
  expect(files.get("configuration.json")).toContain('"work_mem": "8MB"');
  expect(files.get("n1/machine.json")).toContain('"postgres": "15.18"');
});

test("the HTML page is self-contained: no scripts, no requests, and escaped names", async () => {
  const { home: rootDir, file, ports } = await configWithSecrets();
  await serveN1(file, ports[0] ?? 0);
  const archive = join(rootDir, "r.tar.gz");
  await report(file, "--output", archive);
  const page = (await extract(archive)).get("index.html") ?? "";
  expect(page).toContain("default-src 'none'");
  expect(page).not.toMatch(/<(script|img|link|iframe)|https?:|@import|\bsrc=(?!x )/);
  expect(page).toContain("&#60;img src=x onerror=alert(1)&#62;");
  expect(page.match(/class="drawing" width="100%"/g)?.length).toBeGreaterThan(2);
});

test("a report is written even if no sidecar responds or the configuration is invalid", async () => {
  const { home: rootDir, file } = await configWithSecrets();
  const unreachable = await report(file, "--output", join(rootDir, "silent.tar.gz"), "--log", "/nowhere");
  expect(unreachable.code).toBe(0);
  expect(unreachable.stdout).toMatch(/n1: .*127\.0\.0\.1:\d+.*\n[\s\S]*\/nowhere/);
  await writeFile(file, "cluster: shop\nnodes: { n1: geheim geheim }\n");
  const refused = await report(file, "--output", join(rootDir, "refused.tar.gz"), "--json");
  const { cluster, missing } = reportShape.parse(JSON.parse(refused.stdout));
  expect([refused.code, cluster, missing[0]?.next]).toEqual([0, null, `quorate config check ${file}`]);
  for (const text of (await extract(join(rootDir, "refused.tar.gz"))).values()) expect(text).not.toMatch(SECRET);
});

test("does not overwrite a file, and explains that -o is not the output format", async () => {
  const { home: rootDir, file } = await configWithSecrets();
  const existingFile = join(rootDir, "superuser");
  const exists = await report(file, "--output", existingFile);
  expect([exists.code, errorCode(exists)]).toEqual([1, "file_exists"]);
  expect(await readFile(existingFile, "utf8")).toBe("geheim-of-a-file\n");
  expect(await report(file, "-o", "json")).toMatchObject({ code: 64, stderr: expect.stringContaining("--json") });
  expect(await report(join(rootDir, "none.yaml"))).toMatchObject({ code: 78, stdout: "" });
});

test("a witness reports only the disk of its WAL, because it has no PostgreSQL data directory", async () => {
  const dir = await tempDir();
  const disksOf = async (witness: boolean) => {
    const node = { id: "n3", data_dir: dir, witness, postgres: { data_dir: null, superuser: {}, replication: {} } };
    const environment = { programs: null, credentials: { current: () => null } };
    const recentHistory = { current: () => ({ samples: [] }) };
    const parts = {
      config: { nodes: [node] },
      node,
      version: "1.2.3",
      environment,
      recentHistory,
      lines: new RecentLines(),
    };
    return JSON.parse(await buildNodeReport(parts as never)).machine.disks.map(
      (disk: { folder: string }) => disk.folder,
    );
  };
  expect([await disksOf(false), await disksOf(true)]).toEqual([[dir, join(dir, "pgdata")], [dir]]);
});

test("collects the newest journal lines of its own cluster only", async () => {
  const { home: rootDir, file } = await configWithSecrets();
  const line = (cluster: string, msg: string) =>
    `${JSON.stringify({ level: "warn", time: new Date().toISOString(), cluster, node: "n1", msg })}\n`;
  const filler = line("shop", "x".repeat(1000)).repeat(9000);
  await writeFile(join(rootDir, "quorate.journal"), `${line("other", "foreign line")}foreign stack trace\n`);
  await writeFile(join(rootDir, "quorate@new.journal"), `${line("shop", "oldest")}${filler}${line("shop", "newest")}`);
  await writeFile(join(rootDir, "journalctl"), `#!/bin/sh\nexec cat "${rootDir}/$2.journal"\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${rootDir}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await copyFile(file, join(rootDir, "new.yaml"));
  const archive = join(rootDir, "r.tar.gz");
  expect((await report(join(rootDir, "new.yaml"), "--output", archive)).code).toBe(0);
  const log = (await extract(archive)).get("n1/log.txt") ?? "";
  expect(["foreign", "oldest", "newest"].filter((word) => log.includes(word))).toEqual(["newest"]);
});
