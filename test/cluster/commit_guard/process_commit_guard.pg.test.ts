import { appendFile, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { commitGuardShape } from "../../../src/features/installation/schema.js";
import { programOutput } from "../../../src/platform/process/run_program.js";
import { CommitGuard } from "../../../src/postgres/commit_guard/commit_guard.js";
import { prebuiltName } from "../../../src/postgres/commit_guard/location.js";
import { proveCommitGuard } from "../../../src/postgres/commit_guard/proof.js";
import { writeAutoConf } from "../../../src/postgres/data_directory/auto_conf.js";
import { validateConfiguration } from "../../../src/postgres/validation/validate_configuration.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { HEAL_MS } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { until } from "../harness/waiting.js";
import {
  addPrebuilt,
  buildModule,
  copyApplication,
  installModule,
  NEEDS_COMPILER,
  privateModulePath,
} from "../server_harness/commit_guard.js";
import { binaries, Instance, SUPERUSER, testUser } from "../server_harness/instance.js";

vi.mock("../../../src/postgres/commit_guard/proof.js", { spy: true });

const INSTALL_HOOK = "emit_log_hook = on_log_message;";

describe("the commit guard on one server", NEEDS_COMPILER, () => {
  let instance: Instance;
  beforeEach(async () => {
    instance = await Instance.create(binaries);
    return () => instance.destroy();
  });

  test("is refused as a session library, unless the postmaster loads it too", async () => {
    const session = { session_preload_libraries: await buildModule() };
    const validate = (userSettings: Record<string, string>) =>
      validateConfiguration(instance.startOptions({ userSettings }));
    expect(await validate(session)).toMatchObject([
      { key: ["settings", "session_preload_libraries"], detail: expect.stringMatching(/^quorate_commit_guard/) },
    ]);
    expect(await validate({ ...session, shared_preload_libraries: session.session_preload_libraries })).toEqual([]);
  });

  /** Starts the server as a new sidecar would. */
  async function start(userSettings: Record<string, string> = {}) {
    let codes: readonly string[] = [];
    const warn = vi.fn();
    const guard = new CommitGuard(
      {
        commitGuard: true,
        warn,
        report: vi.fn(),
        reportProblems: (_, problems) => {
          codes = problems.map(({ code }) => code);
        },
      },
      new AbortController().signal,
    );
    const options = instance.startOptions({ userSettings });
    const server = await guard.start({ start: options, superuser: SUPERUSER, warn });
    onTestFinished(() => server.detach());
    await guard.forRunning(server, options);
    return { server, state: { codes, ...(await guard.observe(server)) } };
  }

  test.for([
    ["has no effect", INSTALL_HOOK, "", "commit_guard_failed"],
    [
      "is for another build",
      "PG_MODULE_MAGIC;",
      "#undef NAMEDATALEN\n#define NAMEDATALEN 1\n$&",
      "commit_guard_failed",
    ],
    ["crashes in the wait", "ResetLatch(MyLatch);", "_exit(9);", "commit_guard_failed"],
    ["ends the wait", "== SYNC_REP_WAIT_COMPLETE", "== SYNC_REP_WAITING", "commit_guard_failed"],
    ["depends on the log level", "*level = WARNING;", "return true;", "commit_guard_failed"],
    ["fails only on the real server", INSTALL_HOOK, "$& if (enableFsync) _exit(1);", "commit_guard_skipped"],
  ] as const)("the server starts without a module that %s", async ([, from, to, code]) => {
    await rename(await buildModule([from, to]), await privateModulePath());
    expect((await start()).state).toEqual({ commitGuard: false, codes: [code] });
    expect(await readdir(join(instance.stateDir, "postgres"))).not.toContain("guard");
  });

  test("keeps the user's libraries from each source, and is tested only once", async () => {
    await installModule();
    vi.mocked(proveCommitGuard).mockClear();
    const expectLibrary = async (codes: readonly string[], settings?: Record<string, string>) => {
      const { server, state } = await start(settings);
      expect(state).toEqual({ commitGuard: codes.length === 0, codes });
      expect(await server.session.query("show auto_explain.log_analyze")).toHaveLength(1);
      await server.stop();
    };
    await appendFile(join(instance.dataDir, "postgresql.conf"), "shared_preload_libraries = 'auto_explain' # ours\n");
    await expectLibrary([]);
    await writeAutoConf(instance.dataDir, { shared_preload_libraries: "auto_explain" }, testUser);
    await expectLibrary(["commit_guard_overridden"]);
    await expectLibrary([], { shared_preload_libraries: "auto_explain" });
    expect(proveCommitGuard).toHaveBeenCalledOnce();
  });

  test("is tested in advance until a module passes, but not if it is disabled", async () => {
    const path = await privateModulePath();
    vi.mocked(proveCommitGuard).mockClear();
    const options = { warn: vi.fn(), report: vi.fn(), reportProblems: vi.fn() };
    const guardWith = (commitGuard: boolean) =>
      new CommitGuard({ ...options, commitGuard }, new AbortController().signal);
    const [guard, empty] = [
      guardWith(true),
      { ...instance.startOptions(), dataDir: join(instance.stateDir, "absent") },
    ];
    await guard.testInAdvance(empty);
    expect(options.report).toHaveBeenLastCalledWith({ kind: "commit_guard_tested", isUsable: false });
    await rename(await buildModule(), path);
    await guardWith(false).testInAdvance(empty);
    expect(proveCommitGuard).not.toHaveBeenCalled();
    await guard.testInAdvance(empty);
    expect(options.report).toHaveBeenLastCalledWith({ kind: "commit_guard_tested", isUsable: true });
    expect(proveCommitGuard).toHaveBeenCalledOnce();
    expect((await start()).state).toEqual({ commitGuard: true, codes: [] });
    expect(proveCommitGuard).toHaveBeenCalledOnce();
  });

  test("holds every kind of commit at every log level, and then cancels only a procedure", async () => {
    await installModule();
    const { server } = await start({ log_min_messages: "fatal", max_prepared_transactions: "2" });
    const admin = await instance.session(server.running);
    await instance.promote(admin);
    await admin.query("create table public.t (n int)");
    await admin.query("begin; insert into public.t values (0); prepare transaction 'x'");
    const insert = "insert into public.t values (1)";
    const cases = [
      ["reset log_min_messages", insert, "success"],
      ["set log_min_messages = log", `begin; ${insert}; commit`, "success"],
      // Logging the duration would raise a pending cancel, after the commit.
      ["set log_duration = on; set client_min_messages = error", insert, "success"],
      ["alter database postgres set log_min_messages = error", "commit prepared 'x'", "success"],
      ["", `do $$ begin ${insert}; commit; ${insert}; end $$`, "57014"],
    ] as const;
    const outcomes: Promise<unknown>[] = [];
    for (const [preparation, sql] of cases) {
      const session = await instance.session(server.running);
      await session.query(preparation);
      await session.query("set synchronous_commit = on");
      outcomes.push(
        session.query(sql).then(
          () => "success",
          ({ code }) => code,
        ),
      );
      const pid = session.backendPid;
      const cancel = () =>
        admin.query(
          `select pg_cancel_backend(pid) from pg_stat_activity where pid = ${pid} and wait_event = 'SyncRep'`,
        );
      await until("the commit to wait", async () => (await cancel()).length > 0);
      await until("the guard", async () => (await instance.log()).includes(`[${pid}] 01Q01`));
      await until("a second cancel", async () => (await cancel()).length > 0);
    }
    expect(await admin.query("table public.t")).toEqual([]);
    await writeAutoConf(instance.dataDir, { synchronous_standby_names: "" }, testUser);
    await admin.query("select pg_reload_conf()");
    expect(await Promise.all(outcomes)).toEqual(cases.map(([, , outcome]) => outcome));
    expect(await admin.query("table public.t")).toHaveLength(cases.length);
  });
});

test("quorate commit-guard install replaces a module only with one that works", NEEDS_COMPILER, async () => {
  const path = await privateModulePath();
  const run = (name: string) => quorate(["commit-guard", name, "--bin-dir", binaries.binDir, "--json"], HEAL_MS);
  const install = async () => commitGuardShape.parse(JSON.parse((await run("install")).stdout));
  await writeFile(path, "not a library");
  expect(errorCode(await run("test"))).toBe("commit_guard_failed");
  expect(await install()).toMatchObject({ path, postgres: binaries.version, changed: true });
  expect(await install()).toMatchObject({ changed: false });
  const installed = await readFile(path);
  vi.stubEnv("COPT", "--no-such-option");
  expect(errorCode(await run("install"))).toBe("build_failed");
  vi.stubEnv("COPT", "-D_PG_init=never_called");
  expect(errorCode(await run("install"))).toBe("commit_guard_failed");
  expect(await readFile(path)).toEqual(installed);
  expect(await readdir(dirname(path))).toEqual([basename(path)]);
});

test("a module that was built on the host precedes the package's, unless it is outdated", NEEDS_COMPILER, async () => {
  const [own, application] = [await privateModulePath(), await copyApplication()];
  await addPrebuilt(application, binaries);
  const chosen = async () => {
    const args = [join(application, "bin/quorate.js"), "commit-guard", "test", "--bin-dir", binaries.binDir, "--json"];
    return commitGuardShape.parse(JSON.parse(await programOutput(process.execPath, args))).path;
  };
  await rename(await buildModule(), own);
  expect(await chosen()).toBe(own);
  await rename(await buildModule([".protects_subscriptions", ".other"]), own);
  expect(await chosen()).toBe(join(application, prebuiltName(binaries.major)));
});
