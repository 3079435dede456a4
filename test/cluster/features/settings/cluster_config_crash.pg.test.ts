/** Kills the leader's sidecar and PostgreSQL at each step of `quorate config apply`. */
import { chmodSync, mkdtempSync, rmSync, watch } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { type ProcEntry, sendSignal } from "../../../../src/local_cluster/proc_files.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { sharedCluster } from "../../harness/scenarios.js";
import { waitFor, within } from "../../harness/waiting.js";
import {
  changeSettings,
  expectChange,
  settingsFile,
  settingsHistory,
  shownSettings,
  untilAllApplied,
  valuesOf,
} from "./harness/config_command.js";

// A validation creates a temporary directory. With a parent of its own, this cluster's validations can be observed.
const TEMPORARY = mkdtempSync(join(tmpdir(), "q-"));
chmodSync(TEMPORARY, 0o1777);
vi.stubEnv("TMPDIR", TEMPORARY);
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(TEMPORARY, { recursive: true, force: true });
});

const shared = sharedCluster({ detect: "6s" });

interface Change {
  readonly cluster: TestCluster;
  readonly leader: string;
  readonly version: number;
  /** Starts the command. */
  readonly apply: () => void;
}

/** Stops the change at one step. May return frozen processes, which resume after the crash. */
type Step = (change: Change) => Promise<readonly ProcEntry[]>;

function signalAll(entries: readonly ProcEntry[], signal: "SIGSTOP" | "SIGCONT"): void {
  for (const entry of entries) sendSignal(entry, signal);
}

const hasRow = async ({ cluster, version }: Change, id: string) =>
  (await cluster.queryValue(id, "select max(version) from quorate.settings_history")) === String(version);

const hasLogged = ({ cluster, version }: Change, id: string, event: string) =>
  cluster.logEvents(id, event).some(({ data }) => data.version === version);

/** @returns the leader's walsenders, which are frozen. */
async function untilWrittenLocally(change: Change): Promise<readonly ProcEntry[]> {
  const { cluster, leader, apply } = change;
  const pids = await cluster.queryValue(leader, "select string_agg(pid::text, ' ') from pg_stat_replication");
  const walsenders = cluster.postgresOf(leader).filter(({ pid }) => pids?.split(" ").includes(String(pid)));
  expect(walsenders).toHaveLength(2);
  signalAll(walsenders, "SIGSTOP");
  apply();
  await waitFor("the leader to write the row", HEAL_MS, () => hasRow(change, leader));
  return walsenders;
}

const duringValidation: Step = async (change) => {
  const { cluster, leader, apply } = change;
  const sidecar = cluster.sidecarOf(leader);
  const directories = new Set<string>();
  const frozen = new Promise<void>((resolve) => {
    const watcher = watch(TEMPORARY, (_, name) => {
      if (name?.startsWith("quorate-check-")) directories.add(name);
      // The first round belongs to the dry run.
      if (directories.size <= cluster.ids.length) return;
      sendSignal(sidecar, "SIGSTOP");
      watcher.close();
      resolve();
    });
  });
  apply();
  await within("the validation", HEAL_MS, frozen);
  expect(await hasRow(change, leader)).toBe(false);
  return [];
};

const withoutQuorum: Step = async (change) => {
  await untilWrittenLocally(change);
  for (const id of change.cluster.others(change.leader)) expect(await hasRow(change, id)).toBe(false);
  for (const id of change.cluster.ids) expect(hasLogged(change, id, "settings_applied")).toBe(false);
  return [];
};

const beforePublication: Step = async (change) => {
  const { cluster, leader } = change;
  const walsenders = await untilWrittenLocally(change);
  sendSignal(cluster.sidecarOf(leader), "SIGSTOP");
  signalAll(walsenders, "SIGCONT");
  for (const id of cluster.others(leader)) await waitFor(`the row on ${id}`, HEAL_MS, () => hasRow(change, id));
  expect(hasLogged(change, leader, "settings_decided")).toBe(false);
  return [];
};

const partlyApplied: Step = async (change) => {
  const { cluster, leader } = change;
  const [early = "", late = ""] = cluster.others(leader);
  const walsenders = await untilWrittenLocally(change);
  const sidecar = cluster.sidecarOf(late);
  sendSignal(sidecar, "SIGSTOP");
  signalAll(walsenders, "SIGCONT");
  await waitFor(`${early} to apply the version`, HEAL_MS, () => hasLogged(change, early, "settings_applied"));
  expect(hasLogged(change, late, "settings_applied")).toBe(false);
  return [sidecar];
};

async function crashAt(step: Step, ...args: string[]) {
  const cluster = shared();
  await expectChange(cluster, "set", "work_mem=1MB");
  const leader = await cluster.leader();
  const { version: before, document } = await shownSettings(cluster);
  const file = await settingsFile(cluster, { ...document, settings: { ...document.settings, work_mem: "2MB" } });
  let command: ReturnType<typeof changeSettings> | undefined;
  const apply = () => {
    command = changeSettings(cluster, "apply", file, ...args);
  };
  const frozen = await step({ cluster, leader, version: before + 1, apply });
  await cluster.killNode(leader);
  signalAll(frozen, "SIGCONT");
  const result = await command;
  await cluster.untilLeader([leader]);
  cluster.start(leader);
  await cluster.untilHealthy();
  const { version } = await shownSettings(cluster);
  await untilAllApplied(cluster, version);
  expect((await settingsHistory(cluster))[0]?.version).toBe(version);
  return { result, added: version - before, values: await valuesOf(cluster, "work_mem"), version };
}

test.for([
  ["during the validation", duringValidation],
  ["after writing a row that no quorum has", withoutQuorum],
  ["after replicating the row, before publishing the version", beforePublication],
  ["after some nodes have applied the version", partlyApplied],
] as const)("the command completes if the leader crashes %s", async ([, step]) => {
  const { result, added, values, version } = await crashAt(step);
  expect([result?.code, result?.json], result?.stderr).toMatchObject([0, { changed: true, version }]);
  expect([added, values]).toEqual([1, ["2MB", "2MB", "2MB"]]);
});

test.for([
  ["is on no node if only the leader had it", withoutQuorum, 0, "1MB"],
  ["is on all nodes if it was replicated", beforePublication, 1, "2MB"],
] as const)("after the command has reported an unknown outcome, the version %s", async ([, step, versions, value]) => {
  const { result, added, values } = await crashAt(step, "--deadline", "1s");
  expect([result?.code, result?.json.changed], result?.stderr).toEqual([1, null]);
  expect([added, values]).toEqual([versions, [value, value, value]]);
});
