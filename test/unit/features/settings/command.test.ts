import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { settingsHistoryShape, settingsShowShape } from "../../../../src/json_output/settings.js";
import { FakeSettingsCluster, validation } from "../../../cluster/features/settings/harness/settings_cluster.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";

const FIRST = { work_mem: "4MB" };
const SET = ["set", "work_mem=8MB"];

async function optedIn(): Promise<FakeSettingsCluster> {
  const cluster = await FakeSettingsCluster.start();
  cluster.add(FIRST);
  return cluster;
}

async function fileWith(text: string): Promise<string> {
  const file = join(await tempDir(), "settings.yaml");
  await writeFile(file, text);
  return file;
}

describe("the first change", () => {
  test("starts from the nodes' settings, keeps file-only ones out, and can be rolled back", async () => {
    const inFile = "log_line_prefix: '%m password ''x'''";
    const cluster = await FakeSettingsCluster.start(() => `{ ${inFile}, archive_command: cp %p /a }`);
    const original = { log_line_prefix: "%m password 'x'" };
    expect(await cluster.change([...SET, "--dry-run"])).toMatchObject({ code: 0, json: { changed: true, version: 0 } });
    expect(cluster.versions).toEqual([]);
    expect(await cluster.change(SET)).toMatchObject({ code: 0, json: { version: 2, applied: ["n1", "n2", "n3"] } });
    expect((await cluster.change(["rollback"])).code).toBe(0);
    expect(cluster.settings).toEqual([original, { ...original, work_mem: "8MB" }, original]);
  });

  test("refuses to flatten values that differ between the files, unless the operator states them", async () => {
    const cluster = await FakeSettingsCluster.start((id) => `{ work_mem: ${id === "n2" ? 16 : 4}MB }`);
    for (const args of [["set", "jit=off"], ["edit"]])
      expect(await cluster.change(args)).toMatchObject({ code: 78, json: { refusal: { code: "settings_differ" } } });
    const { code, json } = await cluster.change(SET);
    expect([code, json.warnings]).toEqual([0, [expect.stringContaining("16MB")]]);
    expect(cluster.settings).toEqual([{ work_mem: "8MB" }]);
  });

  test("stores nothing if it is invalid or unconfirmed", async () => {
    const cluster = await FakeSettingsCluster.start();
    const unconfirmed = await cluster.text(SET);
    expect([unconfirmed.code, errorCode(unconfirmed)]).toEqual([64, "confirmation_required"]);
    const refusals = [{ setting: "work_mem", code: "setting_refused", message: "out of range" }];
    cluster.validations = [validation("n1"), validation("n2", { refusals })];
    const { code, json, stderr } = await cluster.change(SET);
    expect([code, json.changed, json.refusal?.code]).toEqual([78, false, "settings_invalid"]);
    expect(stderr).toContain("n2: work_mem: out of range");
    expect(cluster.versions).toEqual([]);
  });
});

test("apply accepts what show prints, and repeating it changes nothing", async () => {
  const cluster = await FakeSettingsCluster.start();
  const file = await fileWith((await cluster.text(["show"])).stdout);
  expect(await cluster.change(["apply", file])).toMatchObject({ code: 0, json: { changed: true, version: 1 } });
  expect(await cluster.change(["apply", file])).toMatchObject({ code: 0, json: { changed: false, version: 1 } });
  expect(await cluster.change(["apply", file, "--if-version", "0"])).toMatchObject({ code: 4 });
  expect(cluster.settings).toEqual([FIRST]);
});

test("apply does not trust the outdated version that a new leader reports at first", async () => {
  const cluster = await optedIn();
  cluster.beforeDryRun.push(() => cluster.add({ work_mem: "9MB" }));
  const { code, json } = await cluster.change(["apply", await fileWith("settings: { work_mem: 4MB }")]);
  expect([code, json.refusal?.code]).toEqual([4, "settings_conflict"]);
});

test("a change shows its diff, restarts, overrides and locked-out clients", async () => {
  const cluster = await optedIn();
  const lockedOut = [{ user: "app", database: "shop", address: "10.1.2.3", sessions: 2 }];
  cluster.validations = [
    validation("n1", { needsRestart: ["shared_buffers"], lockedOut }),
    validation("n2", { overridden: ["work_mem"] }),
  ];
  const { code, stdout, stderr } = await cluster.text([...SET, "--dry-run"]);
  expect(code).toBe(0);
  expect(stdout).toMatch(/- work_mem: 4MB\n\+ work_mem: 8MB\n[\s\S]*n1: shared_buffers/);
  expect(stderr).toMatch(/n2.*work_mem\n.*n1.*app.*shop.*10\.1\.2\.3/);
});

describe("a concurrent change", () => {
  async function during(args: readonly string[], theirs: Record<string, string>) {
    const cluster = await optedIn();
    cluster.faults.push((store) => {
      cluster.add(theirs);
      return store();
    });
    const { code, json } = await cluster.change(args);
    return [code, json.refusal?.code, cluster.settings.at(-1)];
  }

  test("of another parameter is kept by set", async () => {
    expect(await during(SET, { ...FIRST, jit: "off" })).toEqual([0, undefined, { work_mem: "8MB", jit: "off" }]);
  });

  test("of the same parameter is a conflict, also if set repeats the old value", async () => {
    for (const args of [SET, ["set", "work_mem=4MB", "jit=off"]])
      expect(await during(args, { work_mem: "9MB" })).toEqual([4, "settings_conflict", { work_mem: "9MB" }]);
  });

  test("is a conflict for apply, unless it is the same", async () => {
    const apply = ["apply", await fileWith("settings: { work_mem: 8MB }")];
    expect(await during(apply, { ...FIRST, jit: "off" })).toEqual([4, "settings_conflict", { ...FIRST, jit: "off" }]);
    expect(await during(apply, { work_mem: "8MB" })).toEqual([0, undefined, { work_mem: "8MB" }]);
  });
});

describe("a leader that fails during a change", () => {
  test.each([
    { stores: true, responds: true },
    { stores: true, responds: false },
    { stores: false, responds: true },
    { stores: false, responds: false },
  ])("leaves exactly one new version: %j", async ({ stores, responds }) => {
    const cluster = await optedIn();
    cluster.faults.push((store) => {
      if (stores) store();
      cluster.failOver("n2");
      if (responds) return { kind: "unknown", version: 2 };
      throw new Error("crashed");
    });
    expect(await cluster.change(SET)).toMatchObject({ code: 0, json: { changed: true, version: 2 } });
    expect(cluster.settings).toEqual([FIRST, { work_mem: "8MB" }]);
  });

  test("does not make the command claim another operator's version", async () => {
    const cluster = await optedIn();
    cluster.faults.push(() => {
      cluster.failOver("n2");
      cluster.add({ work_mem: "9MB" });
      return { kind: "unknown", version: 2 };
    });
    expect(await cluster.change(SET)).toMatchObject({ code: 4, json: { changed: false } });
  });

  test("without a successor leaves the outcome unknown", async () => {
    const cluster = await optedIn();
    cluster.faults.push(() => {
      cluster.failOver(null);
      return { kind: "unknown", version: 2 };
    });
    const run = await cluster.change([...SET, "--deadline", "300ms"]);
    expect(run).toMatchObject({ code: 1, json: { ok: false, changed: null, refusal: null } });
  });
});

describe("a script may retry", () => {
  const QUICK = [...SET, "--deadline", "1ms"];

  test("if no sidecar responds", async () => {
    const run = await cli(["config", ...SET, "-y", "-c", (await servedCluster()).file]);
    expect([run.code, errorCode(run)]).toEqual([3, "no_sidecar_answered"]);
  });

  test("without a leader, and show still works", async () => {
    const cluster = await optedIn();
    cluster.failOver(null);
    expect(await cluster.change(QUICK)).toMatchObject({ code: 4, json: { refusal: { code: "no_leader" } } });
    const shown = settingsShowShape.parse(JSON.parse((await cluster.text(["show", "--json"])).stdout));
    expect(shown).toMatchObject({ version: 1, document: { settings: FIRST }, warnings: [expect.any(String)] });
  });

  test("if a node could not validate", async () => {
    const cluster = await optedIn();
    cluster.validations = [validation("n2", { refusals: [{ setting: "", code: "not_validated", message: "reset" }] })];
    const { code, json } = await cluster.change(QUICK);
    expect([code, json.refusal]).toMatchObject([4, { code: "validation_failed", missing: ["n2"] }]);
  });

  test("until every reachable node has applied the version", async () => {
    const cluster = await optedIn();
    cluster.nodes = { n2: { settings_version: 1 }, n3: { settings_version: 1, reachable: false } };
    const nodes = { version: 2, applied: ["n1"], not_applied: ["n2"], unreachable: ["n3"] };
    expect(await cluster.change(QUICK)).toMatchObject({ code: 1, json: { changed: true, ...nodes } });
    expect(await cluster.change(QUICK)).toMatchObject({ code: 1, json: { changed: false, ...nodes } });
    cluster.nodes.n2 = {};
    expect((await cluster.change(QUICK)).code).toBe(0);
  });
});

describe("--confirm-within", () => {
  const TENTATIVE = [...SET, "--confirm-within", "2m"];

  test("needs a confirmation, which the same change without the option is not", async () => {
    const cluster = await optedIn();
    const { json } = await cluster.change(TENTATIVE);
    expect(json.confirm_by).toBe(cluster.versions[1]?.confirmBy);
    expect((await cluster.change(SET)).json.refusal?.code).toBe("settings_unconfirmed");
    for (const changed of [true, false])
      expect(await cluster.change(["confirm", "2"])).toMatchObject({ code: 0, json: { changed, confirm_by: null } });
    expect(cluster.versions[1]?.confirmBy).toBeNull();
  });

  test("after the automatic rollback, neither confirm nor rollback pretends to succeed", async () => {
    const cluster = await optedIn();
    await cluster.change(TENTATIVE);
    cluster.add(FIRST);
    for (const args of [["confirm"], ["confirm", "2"], ["rollback"]]) expect((await cluster.change(args)).code).toBe(4);
    expect(cluster.versions).toHaveLength(3);
  });

  test("cannot be combined with --restart", async () => {
    const run = await cli(["config", ...TENTATIVE, "--restart"]);
    expect([run.code, errorCode(run)]).toEqual([64, "conflicting_arguments"]);
  });
});

describe("edit", () => {
  async function edit(cluster: FakeSettingsCluster, editor: string) {
    const TMPDIR = await tempDir();
    const run = await cluster.text(["edit", "--yes"], { TMPDIR, VISUAL: editor, EDITOR: "false" });
    const files = (await readdir(TMPDIR)).map((name) => join(TMPDIR, name, "settings.yaml"));
    for (const file of files) expect(run.stderr).toContain(file);
    return [run.code, ...(await Promise.all(files.map((file) => readFile(file, "utf8"))))];
  }
  const writing = (text: string) => `printf '${text}' >`;

  test("returns a deleted max_connections to its default", async () => {
    const cluster = await optedIn();
    cluster.add({ max_connections: "200" });
    expect(await edit(cluster, writing("settings: {}"))).toEqual([0]);
    expect(cluster.settings.at(-1)).toEqual({ max_connections: "100" });
  });

  test("stores the edited settings, and removes the file", async () => {
    const cluster = await optedIn();
    expect(await edit(cluster, writing("settings: { jit: off }"))).toEqual([0]);
    expect(cluster.settings).toEqual([FIRST, { jit: "off" }]);
  });

  test("without a change does not start to use cluster-wide settings", async () => {
    const cluster = await FakeSettingsCluster.start();
    expect([await edit(cluster, "true"), await edit(cluster, "false")]).toEqual([[0], [1]]);
    expect((await edit(cluster, writing("")))[0]).toBe(0);
    expect(cluster.versions).toEqual([]);
  });

  test("keeps the text after a syntax error, a conflict and a refusal", async () => {
    const cluster = await optedIn();
    const text = "settings: { work_mem: 8MB }";
    expect(await edit(cluster, writing("settings: {"))).toEqual([78, "settings: {"]);
    cluster.faults.push((store) => {
      cluster.add({ work_mem: "9MB" });
      return store();
    });
    expect(await edit(cluster, writing(text))).toEqual([4, text]);
    cluster.validations = [validation("n1", { refusals: [{ setting: "work_mem", code: "invalid", message: "no" }] })];
    expect(await edit(cluster, writing(text))).toEqual([78, text]);
  });
});

test("history lists the changes of each version across several responses", async () => {
  const cluster = await optedIn();
  cluster.add({ work_mem: "5MB" });
  await cluster.change(["set", "--unset", "work_mem", "--reason", "ticket 7"]);
  const { stdout } = await cluster.text(["history", "--limit", "2", "--json"]);
  expect(settingsHistoryShape.parse(JSON.parse(stdout)).versions).toMatchObject([
    { version: 3, reason: "ticket 7", changes: { settings: [{ name: "work_mem", from: "5MB", to: null }] } },
    { version: 2, author: "other", changes: { settings: [{ from: "4MB", to: "5MB" }] } },
  ]);
  for (const args of [
    ["show", "4"],
    ["rollback", "4", "-y"],
  ]) {
    const run = await cluster.text(args);
    expect([run.code, errorCode(run)]).toEqual([78, "unknown_version"]);
  }
});

test("a version is not applied on a node that runs with another value, even if nothing changes", async () => {
  const cluster = await optedIn();
  const held = (name: string, wanted: string, runs: string) => ({ held_settings: [{ name, wanted, runs, why: "" }] });
  cluster.nodes = {
    n1: held("jit", "off", "on"),
    n2: held("work_mem", "8MB", "99MB"),
    n3: held("max_connections", "50", "100"),
  };
  for (const changed of [true, false])
    expect(await cluster.change([...SET, "max_connections=50"])).toMatchObject({
      code: 1,
      json: { changed, applied: ["n1", "n3"], not_applied: ["n2"] },
    });
});

test.each([["rollback"], ["set", "--unset", "max_connections"]])(
  "%s returns max_connections to its default",
  async (...args) => {
    const cluster = await optedIn();
    cluster.add({ ...FIRST, max_connections: "200" });
    expect((await cluster.change(args)).code).toBe(0);
    expect(cluster.settings.at(-1)).toEqual({ ...FIRST, max_connections: "100" });
  },
);

test("apply returns an omitted max_connections to its default, and repeating it changes nothing", async () => {
  const cluster = await optedIn();
  cluster.add({ ...FIRST, max_connections: "200" });
  const file = await fileWith("settings: { work_mem: 4MB }");
  for (const changed of [true, false])
    expect(await cluster.change(["apply", file])).toMatchObject({ code: 0, json: { changed } });
  expect(cluster.settings.at(-1)).toEqual({ ...FIRST, max_connections: "100" });
});

test("set keeps the space after a log prefix, and warns about a timeout without a unit", async () => {
  const cluster = await optedIn();
  const { json } = await cluster.change([
    "set",
    "log_line_prefix=%m ",
    "wal_receiver_timeout=60",
    "wal_sender_timeout=60s",
  ]);
  expect(json.warnings).toEqual([expect.stringContaining("wal_receiver_timeout")]);
  expect(cluster.settings.at(-1)).toMatchObject({ log_line_prefix: "%m " });
});
