import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { attempt, during, eventually, run } from "./commands.js";
import { EVENTS } from "./events.js";
import { expectEventPasses, expectNoLoss, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { type Pod, TIMEOUT } from "./release.js";
import { testSidecarFailures } from "./sidecar_failures.js";
import { VALUES } from "./testbed.js";

/** Several times as long as empty nodes that reach each other take to begin a bootstrap. */
const BOOTSTRAP_WINDOW_MS = 20_000;

describe("helm install", NEEDS_KUBERNETES, () => {
  const testbed = sharedTestbed(VALUES, "", (release) => release.install());

  test("install: helm test passes", async () => {
    const { code, stdout, stderr } = await attempt(testbed().release.command("helm", "test", "pg", TIMEOUT));
    expect(code, stderr + stdout).toBe(0);
  });

  test("status: works without options, and each node reports its zone", async () => {
    const { release } = testbed();
    const { status, pods } = await release.untilHealthy();
    const databases = pods.filter(({ component }) => component === "database");
    for (const { name } of databases) await run(release.exec(name, "quorate", "status"));
    const zones = Object.fromEntries(databases.map((pod) => [pod.name, testbed().nodeOf(pod).zone]));
    expect(new Set(Object.values(zones)).size).toBe(3);
    expect(Object.fromEntries(status.nodes.map(({ id, labels }) => [id, labels.zone]))).toEqual(zones);
  });

  test("major-upgrade: quorate upgrade is refused in an image with one version", async () => {
    const result = await attempt(testbed().release.exec("pg-0", "quorate", "upgrade", "--to", "19", "--yes"));
    expect(errorCode(result), result.stderr).toBe("postgres_not_installed");
  });

  test("read-only: pg-ro reaches all standbys and never the primary, also after a switchover", async () => {
    const { release, writer } = testbed();
    const before = await release.untilHealthy();
    const { pod: leader } = await testbed().placeLeader(({ name }) => name !== before.status.leader);
    const standbys = (await release.pods("database")).filter(({ name }) => name !== leader.name);
    // kube-proxy picks an endpoint at random. A third one would be missed with a probability of 0.03%.
    await eventually("pg-ro to select the standbys", async () => {
      const reached = new Set<string>();
      for (let connection = 0; connection < 20; connection++) {
        const { address, standby } = await writer.server(release.service("ro"));
        assert(standby, `${address} is the primary`);
        reached.add(address);
      }
      expect(reached).toEqual(new Set(standbys.map(({ address }) => address)));
    });
  });

  testSidecarFailures(testbed);

  test.each([
    ["wal_keep_size", { postgres: { settings: { wal_keep_size: "1GB" } } }],
    ["work_mem", { postgres: { settings: { work_mem: "plenty" } } }],
    ["pool_mode", { pooler: { ...VALUES.pooler, settings: { pool_mode: "fast" } } }],
  ])("setting-rejected: the upgrade fails before it changes anything: %s", async (name, values) => {
    const { release } = testbed();
    const published = async () => [
      await release.kubectl("get", "configmap", "pg", "pg-pooler", "-o", "json"),
      await run(release.exec("pg-0", "quorate", "config", "show", "--json")),
    ];
    const before = await published();
    await expect(release.upgrade(values)).rejects.toThrow("pg-validate");
    expect(await release.kubectl("logs", "job/pg-validate")).toContain(name);
    expect(await published()).toEqual(before);
  });

  test("pooler-stop: PgBouncer exits after the drain without being killed, and clients see no error", async () => {
    const { release } = testbed();
    const pod = `pod/${(await release.pods("pooler"))[0]!.name}`;
    // A finalizer keeps the status of the deleted pod.
    const finalizers = (names: string[]) =>
      release.command(
        "kubectl",
        "patch",
        pod,
        "--type=merge",
        "-p",
        JSON.stringify({ metadata: { finalizers: names } }),
      );
    const exitCode = () =>
      release.kubectl("get", pod, "-o", "jsonpath={.status.containerStatuses[0].state.terminated.exitCode}");
    await expectNoLoss(testbed(), { errorFree: true }, () =>
      during({ apply: finalizers(["quorate/test"]), revert: finalizers([]) }, async () => {
        await release.kubectl("delete", pod, "--wait=false");
        await eventually("PgBouncer to exit", async () => assert.notEqual(await exitCode(), ""));
        expect(await exitCode()).toBe("0");
      }),
    );
  });

  test("budget: allows one eviction and refuses a second", async () => {
    const { release, faults } = testbed();
    const { status, pods } = await release.untilHealthy();
    const [first, second] = pods.filter(({ name, component }) => component === "database" && name !== status.leader);
    const evict = ({ name }: Pod) =>
      attempt(
        ["kubectl", "create", "--raw", `/api/v1/namespaces/${release.namespace}/pods/${name}/eviction`, "-f", "-"],
        JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } }),
      );
    await release.kubectl("wait", "pdb/pg", "--for=jsonpath={.status.disruptionsAllowed}=1", TIMEOUT);
    const { routes, lost } = await testbed().observe(() =>
      // The cordon keeps the first pod from returning at once.
      faults.cordoned(testbed().nodeOf(first!), async () => {
        expect(await evict(first!)).toMatchObject({ code: 0 });
        expect((await evict(second!)).stderr).toContain("TooManyRequests");
        return undefined;
      }),
    );
    expect({ lost, errors: routes.pooler?.errors }).toEqual({ lost: [], errors: [] });
  });

  for (const event of EVENTS)
    test(`${event.name}: loses no row${event.errorFree ? ", and clients of the pooler see no error" : ""}`, async (context) => {
      const reason = testbed().faults.skipReason(event.requires ?? []);
      context.skip(reason !== null, reason ?? "");
      await expectEventPasses(testbed(), event);
    });

  // This must be the last test.
  test("all-volumes-lost: the empty nodes do not bootstrap a new cluster", async () => {
    const { release, writer } = testbed();
    const names = (await release.pods("database")).map(({ name }) => name);
    await writer.stop();
    await release.markSpent();
    // Otherwise a new pod could clone from one that is still stopping.
    await release.kubectl("scale", "statefulset/pg", "--replicas=0");
    await release.kubectl("delete", ...names.map((name) => `pvc/data-${name}`), TIMEOUT);
    await release.kubectl("scale", "statefulset/pg", `--replicas=${names.length}`);
    await eventually("the new sidecars", async () => {
      const { nodes } = await release.status();
      expect(nodes.filter(({ reachable }) => reachable).map(({ id }) => id)).toEqual(names);
    });
    await sleep(BOOTSTRAP_WINDOW_MS);
    const status = await release.status();
    expect(status).toMatchObject({ healthy: false, leader: null, system_identifier: null });
    expect(status.nodes.map(({ reachable, founds }) => ({ reachable, founds }))).toEqual(
      names.map(() => ({ reachable: true, founds: null })),
    );
    expect((await release.pods("database")).filter(({ ready }) => ready)).toEqual([]);
    const initialized = ["find", "/var/lib/quorate/node", "-name", "PG_VERSION"];
    for (const name of names) expect(await run(release.exec(name, ...initialized))).toBe("");
  });
});
