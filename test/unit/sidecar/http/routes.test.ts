import { describe, expect, onTestFinished, test } from "vitest";
import { type RouteOptions, routeRequest } from "../../../../src/sidecar/http/routes.js";
import { RequestScheduler, ResponseCache } from "../../../../src/sidecar/http/scheduling.js";
import { HttpServer } from "../../../../src/sidecar/http/server.js";
import type { View, ViewResult } from "../../../../src/sidecar/http/view.js";
import { fakePage } from "./fake_page.js";
import { CLUSTER, follower, leader, row } from "./fake_view.js";

const TERM_STARTS = [{ term: 3, leader: "n1", cause: "n2 stepped down", at: "2026-01-02T03:04:05.678Z" }];
const STUCK: ViewResult = { kind: "stuck", reason: "the disk hangs" };

function options(view: View | ViewResult): RouteOptions {
  const viewResult: ViewResult = "kind" in view ? view : { kind: "current", view };
  return {
    self: viewResult.kind === "current" ? viewResult.view.local.id : "n1",
    cluster: "shop",
    version: "0.1.0",
    source: { readView: () => Promise.resolve(viewResult) },
    cache: new ResponseCache({ scheduler: new RequestScheduler(), nowMs: () => 0 }),
    startedUnixSeconds: () => 1_704_103_200.000_007,
    apiUrlOf: (id) => (id === "n3" ? null : `http://${id}:8008/patroni`),
    publicSettings: () => ({}),
    ...fakePage(),
    onSuccessor: () => undefined,
    termStarts: () => Promise.resolve(TERM_STARTS),
    metrics: (seen, compat) => Promise.resolve({ type: "text/plain", body: `${seen.kind} ${compat}` }),
  };
}

async function get(url: string, view: View | ViewResult, method = "GET") {
  const { status, type, body } = await routeRequest({ method, url }, options(view));
  return { status, type, json: type === "application/json" ? JSON.parse(body) : body };
}

describe("HTTP routes", () => {
  test("a GET health check has a Patroni-compatible body", async () => {
    const { status, json } = await get("/primary", leader());
    expect(status).toBe(200);
    expect(json).toEqual({
      state: "running",
      postmaster_start_time: "2024-01-01 10:00:00.000007+00:00",
      role: "primary",
      server_version: 150018,
      timeline: 3,
      cluster_unlocked: false,
      xlog: { location: 0x3000400 },
      replication: ["n2", "n3"].map((id) => ({
        application_name: id,
        client_addr: `10.0.0.${id.slice(1)}`,
        state: "streaming",
        sync_state: "quorum",
      })),
      tags: { zone: "a" },
      database_system_identifier: "7000000000000000001",
      patroni: { version: "4.1.4", scope: "shop", name: "n1" },
      quorate: {
        version: "0.1.0",
        role: "leader",
        term: 3,
        promise: 3,
        established: true,
        serves_writes: true,
        serves_reads: false,
        voter: true,
        why_not: null,
        quorum_lsn: "0/3000300",
        blocked: null,
      },
    });
  });

  test("/patroni returns 200 even for a follower that rejects clients", async () => {
    const { status, json } = await get("/patroni", follower({ clientAccessOpen: false }));
    expect(status).toBe(200);
    expect(json).toMatchObject({
      role: "replica",
      replication_state: "streaming",
      replication: [],
      xlog: { received_location: 0x3000300, replayed_location: 0x3000200, paused: false },
      quorate: { serves_writes: false, serves_reads: false },
    });
  });

  test("/patroni reports a paused replay", async () => {
    const view = follower();
    const status = { ...view.local.status, problems: [{ code: "replay_paused" as const, text: "", next: "" }] };
    const { json } = await get("/patroni", { ...view, local: { ...view.local, status } });
    expect(json.xlog.paused).toBe(true);
  });

  test("a synchronous standby has the key quorum_standby, and a paused node the key pause", async () => {
    const { ruleset } = CLUSTER;
    const without = ruleset === null ? null : { ...ruleset, cohort: ["n1", "n3"] };
    expect((await get("/replica", follower())).json).toMatchObject({ quorum_standby: true });
    for (const view of [leader(), follower({}, { ruleset: without })])
      expect(Object.keys((await get("/patroni", view)).json)).not.toContain("quorum_standby");
    expect((await get("/patroni", leader({}, { paused: true }))).json).toMatchObject({ pause: true });
  });

  test("the state of an unresponsive PostgreSQL is unknown", async () => {
    expect((await get("/patroni", leader({ alive: false }))).json).toMatchObject({
      state: "unknown",
      role: "uninitialized",
    });
  });

  test("a witness reports no running PostgreSQL, but /health returns 200 for container checks", async () => {
    const { local } = follower();
    const witness = follower({ standby: false, status: { ...local.status, witness: { from: 0x1000000n } } });
    const { status, json } = await get("/health", witness);
    expect([status, json]).toEqual([200, expect.objectContaining({ state: "unknown", role: "uninitialized" })]);
  });

  test("/config changes with the ruleset, settings and pause, but not with the leader or key order", async () => {
    const { ruleset } = CLUSTER;
    if (ruleset === null) throw new Error("the fixture has no ruleset");
    const text = async (view: View, settings: Record<string, string> = { work_mem: "7MB", jit: "off" }) =>
      (await routeRequest({ method: "GET", url: "/config" }, { ...options(view), publicSettings: () => settings }))
        .body;
    const first = await text(leader());
    expect(JSON.parse(first)).toMatchObject({
      postgresql: { parameters: { work_mem: "7MB" } },
      quorate: { policy: "majority", members: [{ id: "n1" }, { id: "n2" }, { id: "n3" }] },
    });
    const elected: typeof ruleset = { ...ruleset, number: [4, 0], members: [...ruleset.members].reverse() };
    const later = follower({}, { leader: "n3", term: 4, ruleset: elected });
    expect(await text(later, { jit: "off", work_mem: "7MB" })).toBe(first);
    expect(await text(leader(), { work_mem: "8MB", jit: "off" })).not.toBe(first);
    expect(await text(leader({}, { paused: true }))).not.toBe(first);
    expect(await text(leader({}, { ruleset: { ...ruleset, members: ruleset.members.slice(1) } }))).not.toBe(first);
    expect((await get("/config", leader({}, { ruleset: null }))).status).toBe(503);
  });

  test("/cluster omits witnesses, because tools connect to every listed member", async () => {
    const nodes = [row("n1"), row("n2"), row("n3", { role: "witness", wal_from: "0/1000000" })];
    const { json } = await get("/cluster", leader({}, { nodes }));
    expect(json).toMatchObject({ members: [{ name: "n1" }, { name: "n2" }] });
  });

  test("/cluster", async () => {
    const gone = row("n3", { role: "none", reachable: false, postgres: null, streaming: false, flush_lsn: null });
    const nodes = [row("n1"), row("n2", { labels: { zone: "b" } }), { ...gone, replay_lsn: null, timeline: null }];
    const { status, json } = await get("/cluster", leader({}, { nodes }));
    expect(status).toBe(200);
    expect(json).toEqual({
      scope: "shop",
      members: [
        {
          name: "n1",
          role: "leader",
          state: "running",
          api_url: "http://n1:8008/patroni",
          host: "10.0.0.1",
          port: 5432,
          timeline: 3,
        },
        {
          name: "n2",
          role: "quorum_standby",
          state: "streaming",
          api_url: "http://n2:8008/patroni",
          host: "10.0.0.2",
          port: 5432,
          timeline: 3,
          tags: { zone: "b" },
          receive_lsn: "0/3000300",
          receive_lag: 256,
          replay_lsn: "0/3000200",
          replay_lag: 512,
          lsn: "0/3000200",
          lag: 512,
        },
        {
          name: "n3",
          role: "replica",
          state: "unknown",
          host: "10.0.0.3",
          port: 5432,
          timeline: 0,
          receive_lsn: "unknown",
          receive_lag: "unknown",
          replay_lsn: "unknown",
          replay_lag: "unknown",
          lsn: "unknown",
          lag: "unknown",
        },
      ],
    });
  });

  test("is healthy for check_patroni, which expects the replica state `streaming` since 3.0.4", async () => {
    const { patroni } = (await get("/patroni", leader())).json as { patroni: { version: string } };
    const [major = 0, minor = 0, patch = 0] = patroni.version.split(".", 3).map(Number);
    const detailed = major * 1e6 + minor * 1e3 + patch >= 3_000_004;
    const { members } = (await get("/cluster", leader())).json as { members: { role: string; state: string }[] };
    const healthy = members.filter(({ role, state }) =>
      role === "leader"
        ? state === "running"
        : role === "quorum_standby" && state === (detailed ? "streaming" : "running"),
    );
    expect(healthy.length).toBe(3);
  });

  test("/history lists the end of each timeline, and the next leader if known", async () => {
    expect((await get("/history", leader())).json).toEqual([
      [1, 0x2000000, "term 2 began"],
      [2, 0x3000000, "n2 stepped down", "2026-01-02T03:04:05.678Z", "n1"],
    ]);
    expect((await get("/history", leader({ history: null }))).json).toEqual([]);
  });

  test("a sidecar with an unresponsive main loop returns 503 for every health check", async () => {
    for (const path of ["/", "/primary", "/replica", "/health", "/liveness", "/readiness", "/cluster", "/history"])
      expect([path, (await get(path, STUCK)).status]).toEqual([path, 503]);
    const { status, json } = await get("/patroni", STUCK);
    expect(status).toBe(200);
    expect(json).toEqual({
      state: "unknown",
      error: "the disk hangs",
      patroni: { version: "4.1.4", scope: "shop", name: "n1" },
      quorate: { version: "0.1.0" },
    });
  });

  test("/metrics serves native and Patroni-compatible names", async () => {
    expect((await get("/metrics", leader())).json).toBe("current null");
    expect((await get("/metrics?compat=patroni", leader())).json).toBe("current patroni");
    expect(await get("/metrics", STUCK)).toMatchObject({ status: 200, json: "stuck null" });
  });

  test("HEAD and OPTIONS return the status code of GET, and modifying methods are rejected", async () => {
    for (const method of ["HEAD", "OPTIONS"]) {
      expect((await get("/primary", leader(), method)).status).toBe(200);
      expect((await get("/primary", follower(), method)).status).toBe(503);
      expect((await get("/nonsense", leader(), method)).status).toBe(503);
    }
    for (const method of ["POST", "PUT", "PATCH", "DELETE"])
      expect((await get("/switchover", leader(), method)).status).toBe(405);
  });

  test("a request target that is not a path is treated as an unknown path", async () => {
    for (const url of ["*", "//", "http://[", "/%zz", "/a?%", ""]) expect((await get(url, leader())).status).toBe(503);
  });
});

test.for([
  ["/primary", undefined, 503, 0],
  ["/primary", "UP; name=pg/n1; weight=1/1; qcur=0", 200, 0],
  ["/", "UP 2/3; name=pg/n1; weight=100/100; qcur=0", 200, 0],
  ["/primary", "UP; name=pg/n1; weight=1/2; qcur=0", 503, 1],
  // HAProxy has just started, and has not checked the other servers yet.
  ["/primary", "UP 1/3; name=pg/n1; weight=1/3; qcur=0", 503, 0],
  ["/primary", "DOWN; name=pg/n1; weight=1/1; qcur=0", 503, 0],
  ["/read-only", "UP; name=pg/n1; weight=1/3; qcur=0", 503, 0],
  ["/primary", "UP; weight=", 503, 0],
] as const)("a suspended leader answers %s with state %s by %i", async ([url, haproxyState, status, reports]) => {
  const view = leader();
  const routes = options({ ...view, local: { ...view.local, leads: false, suspended: true } });
  let reported = 0;
  const response = await routeRequest(
    { method: "OPTIONS", url, haproxyState },
    { ...routes, onSuccessor: () => reported++ },
  );
  expect([response.status, reported]).toEqual([status, reports]);
});

test("an invalid lag still passes, with a warning in each body and one in the log", async () => {
  const warnings: string[] = [];
  const server = new HttpServer({
    host: "127.0.0.1",
    port: 0,
    scheduler: new RequestScheduler(),
    handleRequest: (request) => routeRequest(request, options(follower())),
    log: { warn: (text) => warnings.push(text), info: () => undefined },
  });
  await server.start();
  onTestFinished(() => server.close());
  for (const lag of ["16MB", "10s", "10s"]) {
    const response = await fetch(`http://127.0.0.1:${server.port}/replica?lag=${lag}`);
    const { warning } = JSON.parse(await response.text());
    expect([response.status, warning, warnings.length]).toEqual([200, warnings[0], lag === "10s" ? 1 : 0]);
  }
});
