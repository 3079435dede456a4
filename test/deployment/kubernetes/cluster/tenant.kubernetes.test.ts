/** A second release in a namespace, installed by the namespace's administrator under a resource quota. */
import { describe, expect, test } from "vitest";
import { run } from "./commands.js";
import { leaderPodDeleted } from "./events.js";
import { expectEventPasses, expectNoLoss, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { CHART, IMAGE, TIMEOUT } from "./release.js";
import { Testbed, VALUES } from "./testbed.js";

const resources = { requests: { cpu: "150m", memory: "64Mi" }, limits: { cpu: "2", memory: "1Gi" } };
const pooler = { ...VALUES.pooler, replicas: 1, resources, agentResources: resources };
const exporter = {
  name: "exporter",
  image: IMAGE,
  command: ["tini", "--", "sleep", "infinity"],
  resources,
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
};

describe("two releases in one namespace", NEEDS_KUBERNETES, () => {
  const first = sharedTestbed({ replicas: 2, pooler }, "-tenant", async (release) => {
    await release.markSpent();
    await release.install();
  });
  let second: Testbed;

  test("tenant-install: a single node needs only the role admin, and fits a quota", async () => {
    const release = first().release.beside("shop", {
      fullnameOverride: "db",
      replicas: 1,
      pooler,
      resources,
      zones: { report: false },
      services: { rw: { selector: true }, ro: { spec: { type: "NodePort" } } },
      extraContainers: [exporter],
    });
    await release.kubectl("create", "rolebinding", "team", "--clusterrole=admin", "--user=team");
    await release.kubectl("create", "quota", "team", "--hard=limits.cpu=40,limits.memory=20Gi,requests.cpu=4");
    const asTeam = (...args: string[]) => release.command("helm", "--kube-as-user=team", ...args, TIMEOUT);
    await expectNoLoss(first(), { errorFree: true }, async () => {
      await run(asTeam("install", "shop", CHART, "-f", "-", "--wait"), JSON.stringify(release.values));
      await run(asTeam("test", "shop"));
    });
    // The writer has no limits.
    await release.kubectl("delete", "quota", "team");
    second = await Testbed.start(release);
    expect((await release.status()).system_identifier).not.toBe((await first().release.status()).system_identifier);
  });

  test("tenant-growth: the single node grows to three, which then change their leader", async () => {
    await expectNoLoss(second, { errorFree: true }, () => second.release.upgrade({ replicas: 3 }));
    await second.untilReplicated();
    await expectEventPasses(second, { name: "pod-deleted", errorFree: true, run: leaderPodDeleted });
  });

  test("tenant-refusals: no upgrade or rollback shrinks, renames or reroutes the cluster by accident", async () => {
    const { release } = second;
    const { pods } = await release.untilHealthy();
    await expect(release.upgrade({ replicas: 1 })).rejects.toThrow("shrinkToSingleNode");
    await expect(release.upgrade({ fullnameOverride: "" })).rejects.toThrow("fullnameOverride=db");
    await expect(release.upgrade({ services: {} })).rejects.toThrow("services.rw.selector");
    await expect(release.rollBack()).rejects.toThrow("db-validate");
    // Helm leaves the refused rollback pending. This one returns to the deployed revision.
    await release.rollBack();
    expect((await release.untilHealthy()).pods).toEqual(pods);
  });

  test("tenant-shrink: with consent, the cluster returns to one node", async () => {
    await second.placeLeader(({ name }) => name !== "db-0");
    const shrink = () => second.release.upgrade({ replicas: 1, shrinkToSingleNode: true });
    await expectNoLoss(second, { errorFree: true }, shrink);
  });

  test("tenant-uninstall: the other release is not affected", () =>
    expectNoLoss(first(), { errorFree: true }, async () => {
      await second.writer.stop();
      await run(second.release.command("helm", "uninstall", "shop"));
    }));
});
