import { describe, expect, test } from "vitest";
import { run } from "./commands.js";
import { leaderPodDeleted } from "./events.js";
import { expectEventPasses, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { createOwnSecrets, OWN_SECRETS } from "./own_secrets.js";
import { CHART, type Release } from "./release.js";
import { VALUES } from "./testbed.js";

/** As OpenShift assigns it. The image has no user with this ID. */
const UID = 1_000_680_000;

const values = {
  replicas: 2,
  policy: { zones: 2 },
  witness: { enabled: true, existingTlsSecret: OWN_SECRETS.witnessTls },
  podSecurityContext: { runAsUser: UID, runAsGroup: 0, fsGroup: UID },
  tls: { existingSecret: OWN_SECRETS.tls },
  superuser: { existingSecret: OWN_SECRETS.superuser },
  app: { existingSecret: OWN_SECRETS.app },
  pooler: {
    ...VALUES.pooler,
    replicas: 1,
    existingTlsSecret: OWN_SECRETS.poolerTls,
    existingAuthSecret: OWN_SECRETS.poolerAuth,
  },
};

async function applyManifest(release: Release): Promise<void> {
  const template = release.command("helm", "template", "pg", CHART, "--skip-tests", "-f", "-");
  await run(release.command("kubectl", "apply", "-f", "-"), await run(template, JSON.stringify(release.values)));
}

describe("helm template, with a witness, existing Secrets and an arbitrary UID", NEEDS_KUBERNETES, () => {
  const testbed = sharedTestbed(values, "-template", async (release) => {
    release.secrets = OWN_SECRETS;
    const kept = await release.kubectl("get", "secret", OWN_SECRETS.tls, "--ignore-not-found", "-o", "name");
    if (kept === "") await createOwnSecrets(release);
    await applyManifest(release);
  });

  test("template-install: the members are in three zones, and no Secret is generated", async () => {
    const { release } = testbed();
    const { status, pods } = await release.untilHealthy();
    const members = pods.filter(({ component }) => component !== "pooler");
    const zones = Object.fromEntries(members.map((pod) => [pod.name, testbed().nodeOf(pod).zone]));
    expect(new Set(Object.values(zones)).size).toBe(3);
    expect(status.ruleset?.policy).toEqual({ spread: "zone", at_least: 2 });
    expect(Object.fromEntries(status.ruleset!.members!.map(({ id, labels }) => [id, labels.zone]))).toEqual(zones);
    expect(status.nodes.map(({ role }) => role).sort()).toEqual(["follower", "leader", "witness"]);
    for (const { name } of members) expect(await run(release.exec(name, "id", "-u"))).toBe(`${UID}\n`);
    const secrets = await release.kubectl("get", "secrets", "-o", "jsonpath={.items[*].metadata.name}");
    expect(secrets.split(" ").sort()).toEqual(Object.values(OWN_SECRETS).sort());
  });

  test("template-handover: deleting the leader's pod loses no row and causes no error", () =>
    expectEventPasses(testbed(), { name: "pod-deleted", errorFree: true, run: leaderPodDeleted }));

  test("template-sync: applying the manifest again keeps the pods and the record of the bootstrap", async () => {
    const { release } = testbed();
    const state = async () => ({
      record: await release.kubectl("get", "configmap", "pg-bootstrap", "-o", "jsonpath={.data}"),
      pods: (await release.untilHealthy()).pods.map(({ uid }) => uid),
    });
    const before = await state();
    expect(before.record).not.toBe("");
    await applyManifest(release);
    expect(await state()).toEqual(before);
  });
});
