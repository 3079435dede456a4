/** HTTPS on the health port of a running release, and the check of the image's extensions. */
import { describe, expect, test } from "vitest";
import { webCertificate } from "../../../unit/sidecar/http/https_client.js";
import { eventually, run } from "./commands.js";
import { expectNoLoss, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { imageValues, type Release } from "./release.js";
import { VALUES } from "./testbed.js";

const SCRAPE = `const [ca, servername] = process.argv.slice(1), url = "127.0.0.1:8008/metrics";
  https.get("https://" + url, { ca: fs.readFileSync(ca), servername }, async ({ statusCode }) => {
    console.log(statusCode, (await fetch("http://" + url)).status);
    process.exit();
  })`;

async function untilOnlyHttps(release: Release, ...verification: string[]): Promise<void> {
  await release.refreshMounts();
  for (const { name } of await release.pods("database"))
    await eventually(`${name} to require HTTPS`, async () =>
      expect((await run(release.exec(name, "node", "-e", SCRAPE, ...verification))).trim()).toBe("200 403"),
    );
}

describe("a release that changes to HTTPS", NEEDS_KUBERNETES, () => {
  // With these rules, the setup Job finds the primary on the health port.
  const postgres = { hba: ["hostssl app app all scram-sha-256"] };
  const testbed = sharedTestbed(
    { replicas: 3, pooler: { ...VALUES.pooler, replicas: 1 }, postgres },
    "-https",
    async (release) => {
      await release.markSpent();
      await release.install();
    },
  );

  test("https-required: no container restarts, and no client sees an error", async () => {
    const { release } = testbed();
    const { pods } = await release.untilHealthy();
    await expectNoLoss(testbed(), { errorFree: true }, async () => {
      await release.upgrade({ https: { mode: "required" } });
      await untilOnlyHttps(release, "/run/quorate/tls/ca.crt", `pg.${release.namespace}.svc`);
    });
    expect((await release.untilHealthy()).pods).toEqual(pods);
  });

  test("https-secret: new pods pass their probes, and serve the certificate of a Secret", async () => {
    const { release } = testbed();
    const { ca, cert, key } = await webCertificate();
    const stringData = { "ca.crt": ca, "tls.crt": cert, "tls.key": key };
    await release.apply({ apiVersion: "v1", kind: "Secret", metadata: { name: "web" }, stringData });
    await expectNoLoss(testbed(), { errorFree: true }, async () => {
      await release.upgrade({ https: { mode: "required", existingSecret: "web" } });
      await release.untilRolledOut("statefulset/pg");
      await untilOnlyHttps(release, "/run/quorate/https/ca.crt");
    });
  });

  test("image-extensions: an image that lacks an extension is refused", async () => {
    const upgrade = (...extensions: string[]) => testbed().release.upgrade({ image: { ...imageValues(), extensions } });
    await expect(upgrade("pg_trgm", "absent")).rejects.toThrow("pg-validate");
    await upgrade("pg_trgm");
  });
});
