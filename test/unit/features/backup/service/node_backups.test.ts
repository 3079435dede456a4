import { setImmediate as turn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { Failure } from "../../../../../src/core/failure.js";
import type { Problem } from "../../../../../src/core/messages/postgres_facts.js";
import { BackupLock } from "../../../../../src/features/backup/service/backup_lock.js";
import type { Archiving } from "../../../../../src/features/backup/service/leadership.js";
import { NodeBackups, type NodeBackupsOptions } from "../../../../../src/features/backup/service/node_backups.js";
import { backupStatusShape, type BackupRequest as Request } from "../../../../../src/json_output/backup.js";
import { Duties } from "../../../../../src/platform/duties.js";
import { isRemovedInRepository, removalAnnotations } from "../../../../../src/postgres/backup_repository/forks.js";
import type {
  BackupRequest,
  BaseBackup,
  RepositoryContents,
} from "../../../../../src/postgres/backup_repository/repository.js";
import type { BackupConfig } from "../../../../../src/postgres/backup_repository/settings.js";
import { readControlData } from "../../../../../src/postgres/data_directory/control_data.js";
import { JobRegistry } from "../../../../../src/sidecar/node/jobs.js";
import { BACKUP_STATUS } from "../samples.js";
import { at, backupAt, HISTORY, WEEKLY } from "./samples.js";

vi.mock("../../../../../src/postgres/data_directory/control_data.js", { spy: true });

const SUNDAY = at("2026-03-01T02:00:00");
const FULL = backupAt(SUNDAY, "full", [2n, 500n]);

beforeEach(
  () =>
    void vi.useFakeTimers({ now: SUNDAY + 60_000, toFake: ["Date", "performance", "setInterval", "clearInterval"] }),
);
afterEach(() => void vi.useRealTimers());

async function pass(seconds: number): Promise<void> {
  for (let i = 0; i < seconds; i++) {
    await vi.advanceTimersByTimeAsync(1000);
    // A poll reads the control file, which takes real time.
    do await turn();
    while (vi.mocked(readControlData).mock.settledResults.some(({ type }) => type === "incomplete"));
  }
}

function memoryFile(): NodeBackupsOptions["failureFile"] {
  const file: NodeBackupsOptions["failureFile"] = {
    value: { backup: null, verification: null },
    set: (value) => void Object.assign(file, { value }),
    close: async () => undefined,
  };
  return file;
}

/** A node with a repository in memory. The test changes `world`, and reads `world.calls`. */
function start(
  backups: BaseBackup[] | null,
  change: Partial<NodeBackupsOptions> = {},
  schedule: BackupConfig["schedule"] = WEEKLY,
) {
  const world = {
    backups,
    systemIdentifier: "7",
    versions: {} as Pick<RepositoryContents, "needsUpgrade" | "upgradedTo" | "beforeUpgrade">,
    leads: true,
    quorumLsn: 9999n,
    keepsPreviousData: false,
    restoreTerm: 0n,
    archiving: "on" as Archiving,
    /** Null if no annotation is ever outdated. */
    configuration: null as string | null,
    members: ["n1", "n3"].map((id) => ({ id, incarnation: "first" })),
    calls: [] as string[],
    problems: [] as readonly Problem[],
    before: async (_call: string, _signal: AbortSignal): Promise<void> => undefined,
  };
  const call = async (name: string, signal: AbortSignal) => {
    if (name !== "list") world.calls.push(name);
    await world.before(name, signal);
  };
  const repository = {
    config: { stanza: "shop", repository: { kind: "path", path: "/backup" }, schedule } as BackupConfig,
    list: async (signal: AbortSignal) => {
      await call("list", signal);
      const { systemIdentifier } = world;
      return (
        world.backups && { systemIdentifier, major: 15, backups: [...world.backups], archive: null, ...world.versions }
      );
    },
    initialize: async (signal: AbortSignal) => {
      await call("initialize", signal);
      world.backups = [];
    },
    upgrade: async (_: unknown, signal: AbortSignal) => {
      await call("upgrade", signal);
      world.versions = { beforeUpgrade: world.versions.beforeUpgrade ?? [] };
    },
    backup: async ({ type, annotations, signal }: BackupRequest) => {
      await call(type, signal);
      const backup = backupAt(Date.now(), type, [4n, BigInt(2000 + world.calls.length)], annotations);
      world.backups?.push(backup);
      return backup;
    },
    annotate: async (label: string, annotations: BaseBackup["annotations"], signal: AbortSignal) => {
      await call("annotate", signal);
      world.backups =
        world.backups?.map((each) =>
          each.label === label ? { ...each, annotations: { ...each.annotations, ...annotations } } : each,
        ) ?? null;
    },
    segments: async () => [],
    expire: (signal: AbortSignal) => call("expire", signal),
  };
  const jobs = new JobRegistry("n1", () => undefined);
  const node = new NodeBackups({
    jobs,
    duty: new Duties(() => undefined).add("repository"),
    failureFile: memoryFile(),
    lock: new BackupLock(),
    testNodes: () => [],
    send: () => Promise.reject(new Error("unreachable")),
    isOtherTesting: () => false,
    leaderProblem: () => undefined,
    isSwitchingOver: () => false,
    recovery: {
      current: async () => ({ configuration: world.configuration ?? "" }),
      isOutdated: ({ annotations }) =>
        world.configuration !== null && annotations.configuration !== world.configuration,
    },
    self: "n1",
    dataDir: "/nonexistent",
    repository,
    view: () => ({
      history: HISTORY,
      systemIdentifier: "7",
      restoreTerm: world.restoreTerm,
      flushLsn: 1n,
      quorumLsn: world.quorumLsn,
      expiry: {
        kind: "backups",
        restoreTerm: 1n,
        members: [{ id: "n2", decidedTerm: 4n, keepsPreviousData: world.keepsPreviousData }],
      },
      members: world.members,
    }),
    ledTerm: () => (world.leads ? 4n : null),
    segmentBytes: async () => 1n << 24n,
    archiving: async () => world.archiving,
    ensureCheckpoint: async () => undefined,
    wakeArchiver: async () => undefined,
    leaderStatus: async () => null,
    recordPresence: async () => undefined,
    restore: { checkSpace: async () => undefined, run: async () => undefined, remove: async () => undefined },
    reportProblems: (problems) => {
      world.problems = problems;
    },
    logger: { info: () => undefined, warn: () => undefined },
    ...change,
  });
  node.start();
  onTestFinished(() => node.close());
  const codes = () => world.problems.map(({ code }) => code);
  const poll = (id: string) => node.handle({ kind: "poll", id });
  return { world, node, codes, poll, jobs };
}

const failOn = (failing: string) => async (name: string) => {
  if (name === failing) throw new Error("no route to host");
};
const untilAborted = (signal: AbortSignal) =>
  new Promise<void>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
const hangOn = (hanging: string) => async (name: string, signal: AbortSignal) =>
  name === hanging ? untilAborted(signal) : undefined;
const NOW: Extract<Request, { kind: "backup" }> = { kind: "backup", id: "a", type: "incremental", cause: "test" };
const VERIFY: Request = { kind: "verify", id: "v", label: null, cause: "test" };

describe("the leader", () => {
  test("creates the stanza, takes one annotated full backup, and reports it", async () => {
    const { world, node, codes } = start(null);
    await pass(30);
    expect([world.calls, codes()]).toEqual([["initialize", "full", "expire"], []]);
    expect(backupStatusShape.parse(node.status())).toMatchObject({
      last: { type: "full", node: "n1", term: 4, age_ms: 28_000 },
      next: { type: "incremental", at: "2026-03-02T02:00:00.000Z" },
      overdue: false,
    });
  });

  test("stores a changed configuration once, also if it changes during a backup", async () => {
    const { world } = start([]);
    world.configuration = "first";
    world.before = async (name) => {
      if (name === "full") world.configuration = "second";
    };
    await pass(30);
    expect(world.calls).toEqual(["full", "expire", "annotate"]);
    expect(world.backups?.map(({ annotations }) => annotations.configuration)).toEqual(["second"]);
  });

  test("writes nothing to the stanza of another system, and does not count its backups", async () => {
    const { world, node, codes, poll } = start([FULL]);
    world.systemIdentifier = "8";
    await node.handle(NOW);
    await pass(30);
    expect([world.calls, codes(), node.status().last]).toEqual([[], ["backup_repository_mismatch"], null]);
    expect(await poll("a")).toMatchObject({ job: { error: { code: "backup_repository_mismatch" } } });
  });

  const removalOf = (id: string, term: bigint) =>
    removalAnnotations({ term, removed: [{ id, incarnation: "first" }], remaining: [], branchPoint: null });

  test.for([
    ["an older version", "7", { needsUpgrade: true, beforeUpgrade: [FULL] }, ["upgrade", "full"], []],
    ["a newer version", "7", { upgradedTo: 18 }, [], ["backup_repository_mismatch"]],
    ["another system's older version", "8", { needsUpgrade: true }, [], ["backup_repository_mismatch"]],
    [
      "the other side's older version",
      "7",
      { needsUpgrade: true, beforeUpgrade: [{ ...FULL, annotations: removalOf("n1", 3n) }] },
      [],
      ["archive_forked"],
    ],
  ] as const)(
    "upgrades only its own stanza, and expires nothing: %s",
    async ([, systemIdentifier, versions, ...expected]) => {
      const { world, codes } = start([]);
      Object.assign(world, { systemIdentifier, versions });
      await pass(30);
      expect([world.calls, codes()]).toEqual(expected);
    },
  );

  test("writes nothing once the other side has recorded its removal, even if it removed that side in turn", async () => {
    const own = removalOf("n2", 4n);
    const { world, node, codes, poll } = start([{ ...FULL, annotations: removalOf("n1", 3n) }], {
      recovery: { current: async () => own, isOutdated: () => true },
    });
    await pass(30);
    await node.handle(NOW);
    await pass(1);
    expect([world.calls, codes()]).toEqual([[], ["archive_forked"]]);
    expect(isRemovedInRepository(world.backups ?? [], [{ id: "n2", incarnation: "first" }])).toBe(false);
    expect(await poll("a")).toMatchObject({ job: { error: { code: "archive_forked" } } });
  });

  test("writes nothing if it joined the replaced side after the removal of that side's members", async () => {
    const { world, node, codes } = start([{ ...FULL, annotations: removalOf("n3", 3n) }]);
    await node.handle(NOW);
    await pass(5);
    expect([world.calls, codes()]).toEqual([[], ["archive_forked"]]);
  });

  test("expires nothing if its removal is recorded during a backup", async () => {
    const { world, node, codes } = start([FULL]);
    world.before = async (name) => {
      if (name === "full") world.backups = [{ ...FULL, annotations: removalOf("n1", 3n) }];
    };
    await node.handle({ ...NOW, type: "full" });
    await pass(30);
    expect([world.calls, codes()]).toEqual([["full"], ["archive_forked"]]);
  });

  test("takes backups after it has rejoined with a new incarnation", async () => {
    const { world, node, codes } = start([{ ...FULL, annotations: removalOf("n1", 3n) }]);
    world.members = [{ id: "n1", incarnation: "second" }];
    await node.handle(NOW);
    await pass(5);
    expect([world.calls, codes()]).toEqual([["incremental", "expire"], []]);
  });

  test("does not repeat a backup that its predecessor completes just after the failover", async () => {
    vi.setSystemTime(at("2026-03-02T02:00:30"));
    const { world } = start([FULL]);
    await pass(5);
    world.backups?.push(backupAt(at("2026-03-02T02:00:01"), "incremental", [2n, 900n]));
    await pass(30);
    expect(world.calls).toEqual([]);
  });

  test("backs off after failures, reports them, and recovers", async () => {
    const { world, node, codes } = start([]);
    world.before = failOn("full");
    await pass(60);
    expect([world.calls.length, codes(), node.status().failing]).toEqual([4, ["backup_failed"], true]);
    vi.setSystemTime(Date.now() + 3_600_000);
    await pass(1);
    expect([codes(), node.status().overdue]).toEqual([["backup_failed", "backup_overdue"], true]);
    world.before = async () => undefined;
    await pass(20);
    expect([world.calls.slice(4), codes()]).toEqual([["full", "expire"], []]);
  });

  test("aborts its running and queued backups when it steps down", async () => {
    const { world, node, codes, poll } = start([FULL]);
    world.before = hangOn("incremental");
    for (const id of ["a", "a", "b"]) await node.handle({ ...NOW, id });
    await pass(2);
    expect(node.status().running).toMatchObject({ id: "a", state: "running" });
    world.leads = false;
    node.afterStep();
    await turn();
    for (const id of ["a", "b"]) expect(await poll(id)).toMatchObject({ job: { error: { code: "backup_aborted" } } });
    expect(await node.handle({ ...NOW, id: "c" })).toMatchObject({ kind: "refused", code: "no_leader" });
    await pass(2);
    expect([world.calls, codes()]).toEqual([["incremental"], []]);
  });

  test("neither reports success nor expires a backup until a quorum has the end of the new one", async () => {
    const { world, node, poll } = start([FULL]);
    world.quorumLsn = 1500n;
    await node.handle({ ...NOW, type: "full" });
    await pass(5);
    expect([world.calls, await poll("a")]).toMatchObject([["full"], { job: { state: "running" } }]);
    world.quorumLsn = 9999n;
    await vi.waitFor(async () => expect(await poll("a")).toMatchObject({ job: { state: "succeeded" } }), 10_000);
    expect(world.calls).toEqual(["full", "expire"]);
  });

  test("expires nothing while a restore can be undone", async () => {
    const { world, node, poll } = start([FULL]);
    world.keepsPreviousData = true;
    await node.handle({ ...NOW, type: "full" });
    await vi.waitFor(async () => expect(await poll("a")).toMatchObject({ job: { state: "succeeded" } }), 10_000);
    await node.handle({ kind: "expire", id: "e", cause: "test" });
    await pass(2);
    expect(await poll("e")).toMatchObject({ job: { error: { code: "backups_kept" } } });
    expect(world.calls).toEqual(["full"]);
  });

  test("expires nothing for the backup that follows a restore on empty nodes", async () => {
    const { world } = start([FULL]);
    world.restoreTerm = 4n;
    await pass(30);
    expect(world.calls).toEqual(["full"]);
  });

  test("reports a failed expiration without repeating the backup", async () => {
    const { world, codes } = start([]);
    world.before = failOn("expire");
    await pass(30);
    expect([world.calls, codes()]).toEqual([["full", "expire"], ["backup_expire_failed"]]);
  });

  test("only warns while archive_mode waits for a restart", async () => {
    const { world, node, codes, poll } = start(null);
    world.archiving = "off";
    await pass(3);
    vi.setSystemTime(Date.now() + 2 * 3_600_000);
    await node.handle(NOW);
    await pass(3);
    expect([world.calls, codes()]).toEqual([["initialize"], ["backup_needs_restart"]]);
    expect(await poll("a")).toMatchObject({ job: { error: { code: "backup_needs_restart" } } });
    world.archiving = "on";
    await pass(20);
    expect([world.calls, codes()]).toEqual([["initialize", "full", "expire"], []]);
  });
});

describe("a requested backup that has failed", () => {
  async function failed(change: Partial<NodeBackupsOptions> = {}) {
    const failureFile = memoryFile();
    const started = start([FULL], { failureFile, ...change });
    started.world.before = failOn("incremental");
    await started.node.handle(NOW);
    await pass(2);
    return { ...started, failureFile };
  }

  test("is reported after a restart and after other successful work, until a backup succeeds", async () => {
    const { node: first, failureFile } = await failed();
    await first.close();
    const { world, node, codes } = start([FULL], { failureFile });
    world.configuration = "changed";
    await pass(30);
    expect([world.calls, codes(), node.status().failing]).toEqual([["annotate"], ["backup_failed"], true]);
    await node.handle(NOW);
    await pass(2);
    expect([codes(), failureFile.value.backup]).toEqual([[], null]);
  });

  test("is reported by the former leader until its successor has taken a backup, whatever its clock", async () => {
    const { world, node, codes } = await failed();
    world.leads = false;
    await pass(30);
    expect(codes()).toEqual(["backup_failed"]);
    world.backups?.push(backupAt(SUNDAY, "full", [4n, 3000n]));
    await node.handle({ kind: "list" });
    await pass(1);
    expect(codes()).toEqual([]);
  });

  test("is reported by a follower once it has replaced the lost leader", async () => {
    const leader = await failed();
    const leaderStatus = async () => (leader.world.leads ? backupStatusShape.parse(leader.node.status()) : null);
    const { world, node, codes } = start([FULL], { self: "n3", leaderStatus });
    world.leads = false;
    await node.handle({ kind: "list" });
    await pass(2);
    expect(codes()).toEqual([]);
    [leader.world.leads, world.leads] = [false, true];
    await pass(30);
    expect([codes(), node.status().last_failure?.node]).toEqual([["backup_failed"], "n1"]);
  });

  test("does not apply to another repository", async () => {
    const { failureFile } = await failed();
    failureFile.set({ ...failureFile.value, repositoryId: "another" });
    expect(start([FULL], { failureFile }).node.status().failing).toBe(false);
  });

  test("is not kept if a switchover has ended it", async () => {
    const { world, codes } = await failed({ isSwitchingOver: () => true });
    world.leads = false;
    await pass(2);
    expect(codes()).toEqual([]);
  });
});

describe("a follower", () => {
  const follower = { ledTerm: () => null };

  test("only reads, and keeps its last result while the repository is unreachable", async () => {
    const { world, node, codes } = start([FULL], follower);
    await pass(2);
    world.before = failOn("list");
    await pass(90);
    expect([world.calls, codes()]).toEqual([[], ["backup_repository_unreachable"]]);
    expect(node.status()).toMatchObject({ repository_up: false, last: { label: FULL.label } });
    expect(await node.handle({ kind: "list" })).toMatchObject({ kind: "refused" });
  });

  test("records that the repository exists if the leader has found the same one", async () => {
    const recordPresence = vi.fn(async () => undefined);
    const status = { ...BACKUP_STATUS, repository_id: "another" };
    const { node } = start([FULL], { ...follower, recordPresence, leaderStatus: async () => status });
    await node.handle({ kind: "list" });
    expect(recordPresence).not.toHaveBeenCalled();
    status.repository_id = node.status().repository_id!;
    await node.handle({ kind: "list" });
    expect(recordPresence).toHaveBeenCalled();
  });

  test("reports a repository that is not the leader's", async () => {
    const { codes } = start(null, { ...follower, leaderStatus: async () => BACKUP_STATUS });
    await vi.waitFor(() => pass(1).then(() => expect(codes()).toEqual(["backup_repository_not_shared"])), 10_000);
  });
});

describe("a verification", () => {
  function verifying(run: NodeBackupsOptions["restore"]["run"], checkSpace = async () => undefined) {
    const failureFile = memoryFile();
    const remove = vi.fn(async () => undefined);
    const started = start([FULL, backupAt(SUNDAY, "incremental", [2n, 1001n])], {
      ledTerm: () => null,
      failureFile,
      restore: { checkSpace, run, remove },
    });
    const outcome = (expected: object) =>
      vi.waitFor(async () => expect(await started.poll("v")).toMatchObject({ job: expected }), 10_000);
    return { ...started, remove, outcome, failureFile };
  }
  const failCheck: NodeBackupsOptions["restore"]["run"] = async ({ job }) => {
    job.checks.push({ name: "wal_archive", result: "failed", detail: "gap" });
    throw new Error("gap");
  };

  test("that fails a check is a problem until a newer full backup exists", async () => {
    const { world, node, codes, remove, outcome } = verifying(failCheck);
    await node.handle(VERIFY);
    await outcome({ backup: { label: FULL.label }, error: { code: "backup_verification_failed" } });
    await pass(1);
    expect([codes(), remove.mock.calls.length]).toEqual([["backup_verification_failed"], 2]);
    world.backups?.push(backupAt(Date.now(), "full", [4n, 3000n]));
    await node.handle({ kind: "list" });
    await pass(1);
    expect(codes()).toEqual([]);
  });

  test("that has failed is reported after a restart, even before the repository has been read", async () => {
    const { node, outcome, failureFile } = verifying(failCheck);
    await node.handle(VERIFY);
    await outcome({ error: { code: "backup_verification_failed" } });
    await node.close();
    const next = start([FULL], { failureFile });
    expect(next.node.status().verification_failed).toBe(true);
    await pass(5);
    expect(next.codes()).toEqual(["backup_verification_failed"]);
  });

  test("of a backup that expires meanwhile is no problem", async () => {
    const { world, node, outcome } = verifying((...args) => {
      world.backups = [];
      return failCheck(...args);
    });
    await node.handle(VERIFY);
    await outcome({ error: { code: "backup_expired" } });
    expect(node.status().verification_failed).toBe(false);
  });

  test("is refused for an unusable backup, without space, and while another runs", async () => {
    const checkSpace = vi.fn(async () => undefined);
    const { node } = verifying(({ signal }) => untilAborted(signal), checkSpace);
    expect(await node.handle({ ...VERIFY, label: "unknown" })).toMatchObject({ code: "backup_not_found" });
    expect(await node.handle({ ...VERIFY, label: "incremental-2-1001" })).toMatchObject({
      code: "backup_not_in_history",
    });
    checkSpace.mockRejectedValueOnce(new Failure("disk_full", "full"));
    expect(await node.handle(VERIFY)).toMatchObject({ code: "disk_full" });
    expect(await node.handle(VERIFY)).toMatchObject({ kind: "job" });
    expect(await node.handle({ ...VERIFY, id: "w" })).toMatchObject({ code: "verification_running" });
  });
});

describe("a scheduled verification", () => {
  type Run = NodeBackupsOptions["restore"]["run"];
  const DAILY = { full: null, incremental: null, verify: "0 5 * * *" };
  const hang: Run = ({ signal }) => untilAborted(signal);
  const failCheck =
    (name: "consistency" | "wal_archive"): Run =>
    async ({ job }) => {
      job.checks.push({ name, result: "failed", detail: "" });
      throw new Error(name);
    };

  /** A leader and two followers with one repository. */
  function cluster(run: Run = async () => undefined, backups = [FULL]) {
    const state = { runs: [] as string[], hasSpace: true, obstacle: null as string | null, isOtherTesting: false };
    const checkSpace = async () => {
      if (!state.hasSpace) throw new Failure("disk_full", "full");
    };
    const follower = (self: string) => {
      const counted: Run = (verification) => {
        state.runs.push(self);
        return run(verification);
      };
      const started = start([], {
        self,
        ledTerm: () => null,
        restore: { checkSpace, run: counted, remove: async () => undefined },
      });
      Object.defineProperty(started.world, "backups", { get: () => leader.world.backups });
      return started;
    };
    const change: Partial<NodeBackupsOptions> = {
      testNodes: () => ["n2", "n3"].map((id) => ({ id, obstacle: state.obstacle })),
      send: (id, request) => (id === "n2" ? n2 : n3).node.handle(request as typeof NOW),
      isOtherTesting: () => state.isOtherTesting,
    };
    const leader = start([...backups], change, DAILY);
    const [n2, n3] = [follower("n2"), follower("n3")];
    return { ...leader, state, n2, verdict: () => leader.world.backups?.[0]?.annotations["quorate-verification"] };
  }

  test("runs once per scheduled time, also after the tested backup has expired and the leader has changed", async () => {
    const { world, node, state, verdict } = cluster();
    await pass(40);
    // A stored `passed` would exempt the backup from a later failure of the files that it shares.
    expect([state.runs, verdict()]).toEqual([["n2"], undefined]);
    await node.handle({ ...NOW, type: "full" });
    await pass(2);
    const next = cluster(undefined, world.backups?.slice(1));
    await pass(40);
    expect(next.state.runs).toEqual([]);
    expect(backupStatusShape.parse(next.node.status())).toMatchObject({
      last_verified: { label: FULL.label },
      next_verification: { at: "2026-03-01T05:00:00.000Z", overdue: false },
    });
    vi.setSystemTime(at("2026-03-04T06:00:00"));
    await pass(40);
    expect([next.state.runs, next.codes()]).toEqual([["n2"], []]);
  });

  test.for(["2036-01-01T00:00:00.000Z 1 x", "unreadable"])("is not suspended by the record %s", async (text) => {
    const { state } = cluster(undefined, [{ ...FULL, annotations: { "quorate-test-passed": text } }]);
    await pass(40);
    expect(state.runs).toEqual(["n2"]);
  });

  test.for([
    ["consistency", "failed"],
    ["wal_archive", undefined],
  ] as const)("that fails %s on two nodes stores the verdict %s, and is not repeated", async ([name, expected]) => {
    const { state, verdict, codes, n2 } = cluster(failCheck(name));
    await pass(40);
    vi.setSystemTime(at("2026-03-01T04:00:00"));
    await pass(70);
    expect([state.runs, verdict()]).toEqual([["n2", "n3"], expected]);
    expect([codes(), n2.codes()]).toEqual([["backup_verification_overdue"], ["backup_verification_failed"]]);
  });

  test("that fails on one node only marks no backup", async () => {
    const { node, verdict, n2 } = cluster(async (each) =>
      each.job.node === "n2" ? failCheck("consistency")(each) : undefined,
    );
    await pass(90);
    expect([node.status().last_verified?.label, verdict(), n2.codes()]).toEqual([FULL.label, undefined, []]);
  });

  test.for([{ hasSpace: false }, { obstacle: "needed" }, { isOtherTesting: true }])(
    "is only overdue with %o",
    async (fault) => {
      const { world, state, codes } = cluster();
      const before = { ...state };
      Object.assign(state, fault);
      await pass(15);
      expect(codes()).toEqual([]);
      vi.setSystemTime(at("2026-03-01T04:00:00"));
      await pass(5);
      expect([state.runs, world.calls, codes()]).toEqual([[], [], ["backup_verification_overdue"]]);
      Object.assign(state, before);
      await pass(40);
      expect([state.runs, codes()]).toEqual([["n2"], []]);
    },
  );

  test("whose result cannot be stored is neither repeated nor a failed backup", async () => {
    const { world, node, state, codes } = cluster();
    world.before = failOn("annotate");
    await pass(30);
    expect([codes(), node.status().last_verified]).toEqual([[], null]);
    world.before = async () => undefined;
    await pass(40);
    expect([state.runs, node.status().last_verified?.label]).toEqual([["n2"], FULL.label]);
  });

  test.for(["quorum", "leader", "restore", "cancel"])("runs without a deadline, but yields: %s", async (cause) => {
    const { world, state, n2 } = cluster(hang);
    await pass(90);
    const id = n2.jobs.status()[0]!.job;
    if (cause === "quorum") state.obstacle = "needed";
    if (cause === "leader") world.leads = false;
    if (cause === "restore") void n2.jobs.run("restore", () => new Promise(() => undefined));
    if (cause === "cancel") await n2.jobs.cancel(id);
    await pass(120);
    const code = cause === "cancel" ? "cancelled" : "verification_aborted";
    expect(await n2.poll(id)).toMatchObject({ job: { error: { code } } });
    expect([state.runs, world.calls, n2.codes()]).toEqual([cause === "restore" ? ["n2", "n3"] : ["n2"], [], []]);
  });
});

describe("cancellation", () => {
  const CANCELLED = { job: { state: "failed", error: { code: "cancelled" } } };

  test("ends a scheduled backup only by its id, and postpones it without a failure", async () => {
    const { world, node, jobs } = start([]);
    world.before = hangOn("full");
    await pass(5);
    expect([jobs.cancel(null), jobs.cancel("scheduled")]).toEqual([null, null]);
    expect(await jobs.cancel(jobs.status()[0]!.job)).toMatchObject({ takenBack: true, reason: "" });
    world.before = async () => undefined;
    await pass(3500);
    expect([world.calls, jobs.status(), node.status().failing]).toEqual([["full"], [], false]);
    await pass(110);
    expect(world.calls).toEqual(["full", "full", "expire"]);
  });

  test("ends a queued backup, but not one that is expiring others", async () => {
    const { world, node, jobs, poll } = start([FULL]);
    world.before = hangOn("expire");
    await node.handle(NOW);
    await node.handle({ ...NOW, id: "queued" });
    await pass(2);
    expect(await jobs.cancel("queued")).toMatchObject({ takenBack: true });
    expect(await poll("queued")).toMatchObject(CANCELLED);
    expect(await jobs.cancel("a")).toMatchObject({ takenBack: false });
    expect(jobs.status()).toMatchObject([{ job: "a", cancellable: false }]);
  });

  test("of a verification removes its files, and is no evidence against the backup", async () => {
    const remove = vi.fn(async () => undefined);
    const { node, jobs, poll } = start([FULL], {
      restore: { checkSpace: async () => undefined, run: ({ signal }) => untilAborted(signal), remove },
    });
    await node.handle(VERIFY);
    remove.mockClear();
    await jobs.cancel("v");
    expect(await poll("v")).toMatchObject(CANCELLED);
    expect([remove.mock.calls.length, node.status().verification_failed]).toEqual([1, false]);
  });
});
