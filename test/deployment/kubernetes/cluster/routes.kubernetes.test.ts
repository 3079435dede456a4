/** The Services across an upgrade from the chart of the last release, and a rollback to it. */
import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { needsLastRelease } from "../../../cluster/harness/released.js";
import { firstSkip } from "../../../support/runner/skip.js";
import { eventually, run } from "./commands.js";
import { untilAllInService } from "./events.js";
import { expectNoLoss, installLastRelease, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { TIMEOUT } from "./release.js";
import { VALUES } from "./testbed.js";

describe("routes", firstSkip(NEEDS_KUBERNETES, await needsLastRelease()), () => {
  const testbed = sharedTestbed(VALUES, "-routes", installLastRelease);
  const poolerSlice = (path: string) =>
    testbed().release.kubectl("get", "endpointslice", "pg-pooler", "--ignore-not-found", "-o", `jsonpath={${path}}`);

  /** Runs a Helm operation that replaces all pods. */
  async function expectSeamless(operation: () => Promise<void>): Promise<void> {
    const { release } = testbed();
    const addresses = () =>
      release.kubectl("get", "services", "pg-pooler", "pg-rw", "pg-ro", "-o", "jsonpath={.items[*].spec.clusterIP}");
    const before = await addresses();
    await expectNoLoss(testbed(), { errorFree: true }, async () => {
      await operation();
      await release.untilRolledOut("statefulset/pg", "deployment/pg-pooler");
    });
    expect(await addresses()).toBe(before);
    await untilAllInService(testbed());
  }

  test("upgrade: keeps the addresses, and clients of the pooler see no error", () =>
    expectSeamless(() => testbed().release.upgrade({})));

  test("rollback: restores the Service while a pooler is withdrawn, and clients see no error", async (context) => {
    const { release, faults } = testbed();
    const reason = faults.skipReason(["ON_NODE"]);
    context.skip(reason !== null, reason ?? "");
    const [hidden, other] = await release.pods("pooler");
    const members = (await release.pods("database")).map(({ address }) => address);
    const isWithdrawn = async () => {
      assert.equal(await poolerSlice(".endpoints[*].targetRef.name"), other!.name);
      assert.equal(await release.kubectl("get", "endpoints", "pg-pooler", "-o", "jsonpath={.subsets}"), "");
    };
    // Only the sidecars cannot reach this pooler, so it stays ready and serves its clients.
    await expectSeamless(() =>
      faults.blocked(testbed().nodeOf(hidden!), members, hidden!.address, 6432, async () => {
        await eventually("the pooler to be withdrawn", isWithdrawn);
        // Helm resets the selector without a conflict, and the leader disables it again.
        await release.upgrade({});
        await eventually("the pooler to be withdrawn again", isWithdrawn);
        await run(release.command("helm", "rollback", "pg", "1", TIMEOUT));
      }),
    );
    const selector = await release.kubectl("get", "service", "pg-pooler", "-o", "jsonpath={.spec.selector}");
    expect(JSON.parse(selector)).toMatchObject({ "app.kubernetes.io/component": "pooler" });
    await eventually("the slice to be emptied", async () => assert.equal(await poolerSlice(".endpoints[*]"), ""));
  });
});
