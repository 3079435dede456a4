/** Opens what each release stored: samples/README.md */
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import { Client } from "pg";
import { expect, test } from "vitest";
import { historyShape } from "../../../src/json_output/inspection_schemas.js";
import type { LocalStatus } from "../../../src/local_cluster/cluster_status.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { stateOf } from "../features/quorum_loss/harness/last_copy.js";
import { settingsHistory, valuesOf } from "../features/settings/harness/config_command.js";
import type { TestCluster } from "../harness/cluster.js";
import { paste } from "../harness/hints.js";
import { LAST_RELEASE, RELEASE_NAMES, type Release } from "../harness/released.js";
import { PROTECTED_DATABASE } from "./samples/passwords.js";
import { NEEDS_RESETWAL, restoreSample } from "./samples/restore.js";
import { type ClusterSample, readSample, STATE_FILE, storedState, WORK_MEM } from "./samples/sample_file.js";

/** The oldest with a witness, and the one with the most files. */
const IN_GATE: readonly Release[] = ["0.1.0-ae7a391f", LAST_RELEASE];

/** Copies every table of the schema, before any sidecar can change it. */
const COPY_TABLES = `
  create schema copies;
  do $$ declare name text; begin
    for name in select tablename from pg_tables where schemaname = 'quorate' loop
      execute format('create table copies.%1$I as table quorate.%1$I', name);
    end loop;
  end $$`;
const CHANGED_TABLES = `
  select string_agg(tablename, ' ') from pg_tables where schemaname = 'copies' and query_to_xml(
    format('table copies.%1$I except table quorate.%1$I', tablename), false, true, '')::text <> ''`;

/** The followers are a quorum, but the stored pause prevents an election, so they report what they have read. */
async function expectStateRead(cluster: TestCluster, followers: readonly string[], sample: ClusterSample) {
  const { system_identifier, term, ruleset, flush_lsn } = sample.reported;
  const started = ({ nodes }: LocalStatus) => nodes.filter(({ id }) => followers.includes(id));
  const status = await cluster.untilStatus(
    "the followers to report their WAL",
    (now) => now.ruleset !== null && started(now).every((node) => node.reachable && node.flush_lsn !== null),
  );
  expect(status).toMatchObject({ system_identifier, paused: true, leader: null });
  expect(status.ruleset).toMatchObject({ number: ruleset?.number, policy: ruleset?.policy, cohort: ruleset?.cohort });
  expect(started(status)).toMatchObject(
    followers.map((id) => ({
      promise: term,
      timeline: term,
      voter: true,
      ...(sample.nodes[id]?.witness && { flush_lsn }),
    })),
  );
}

async function expectHistoryKept(cluster: TestCluster, leader: string, sample: ClusterSample): Promise<void> {
  const { reported, nodes } = sample;
  expect(await cluster.queryValue(leader, CHANGED_TABLES)).toBeNull();
  const { terms } = historyShape.parse(JSON.parse((await paste(cluster, "quorate history --json")).stdout));
  for (const [term, id] of Object.entries(reported.leaders))
    expect(terms.find((each) => each.term === Number(term))).toMatchObject({
      leader: id,
      established: true,
      recruited: expect.arrayContaining([id]),
    });
  if (!reported.hasSettings) return;
  const { version, author } = JSON.parse(nodes.n1?.files["state/cluster_settings.json"] ?? "").settings;
  const versions = await settingsHistory(cluster);
  expect(versions).toHaveLength(version);
  expect(versions).toContainEqual(expect.objectContaining({ version, author }));
  expect(await valuesOf(cluster, "work_mem", ["n1", "n2"])).toEqual([WORK_MEM, WORK_MEM]);
}

/** By now, each node has rewritten its state file. */
async function expectNodesKept(cluster: TestCluster, { nodes }: ClusterSample): Promise<void> {
  for (const [id, { files }] of Object.entries(nodes)) {
    const before = storedState(files[STATE_FILE] ?? "");
    const after = storedState(await readFile(stateOf(cluster, id, basename(STATE_FILE)), "utf8"));
    expect(after.incarnation).toBe(before.incarnation);
    expect(after.promises.length).toBeGreaterThan(before.promises.length);
    expect(after.promises).toEqual(expect.arrayContaining(before.promises));
    // A sidecar continues without most other files, but then names them in a warning.
    const names = Object.keys(files).flatMap((path) => (path.endsWith(".json") ? basename(path) : []));
    const warnings = cluster.log(id).filter(({ data }) => data.level === "warn" || data.level === "error");
    expect(warnings.filter((entry) => names.some((name) => JSON.stringify(entry).includes(name)))).toEqual([]);
    expect(cluster.logEvents(id, "cloning")).toEqual([]);
  }
}

async function expectPasswordKept(cluster: TestCluster, leader: string, { nodes }: ClusterSample): Promise<void> {
  const { superuserPassword: password } = JSON.parse(nodes.n1?.files["state/credentials.json"] ?? "");
  expect((await paste(cluster, `quorate password --node ${leader}`)).stdout.trim()).toBe(password);
  const { pgPort: port } = cluster.node(leader);
  const client = new Client({ host: HOST, port, user: "postgres", database: PROTECTED_DATABASE, password });
  await client.connect().finally(() => client.end());
}

for (const release of RELEASE_NAMES)
  test(`what ${release} stored opens whole, accepts writes and fails over`, {
    ...NEEDS_RESETWAL,
    tags: IN_GATE.includes(release) ? ["gate"] : [],
  }, async (context) => {
    const sample = await readSample(release);
    const cluster = await restoreSample(context, sample, COPY_TABLES);
    const former = sample.reported.leaders[sample.reported.term] ?? "";
    for (const id of cluster.others(former)) cluster.start(id);
    await expectStateRead(cluster, cluster.others(former), sample);

    cluster.start(former);
    await cluster.untilLeader();
    expect(await paste(cluster, "quorate resume")).toMatchObject({ code: 0 });
    const { leader } = await cluster.untilHealthy();
    await expectHistoryKept(cluster, leader, sample);
    await expectPasswordKept(cluster, leader, sample);
    await expectNodesKept(cluster, sample);

    await cluster.queryValue(leader, "create table public.written as select 1 as n");
    await cluster.killNode(leader);
    const next = await cluster.untilLeader([leader]);
    expect(await cluster.queryValue(next, "insert into written values (2); select sum(n) from written")).toBe("3");
  });
