import { expect, test } from "vitest";
import { demoShape } from "../../../src/json_output/schemas.js";
import { quorate } from "../harness/command.js";

test("the demo kills the primary's postmaster under load and loses no row", async () => {
  const { code, stdout, stderr } = await quorate(["demo", "--fault", "postmaster", "-o", "json"]);
  expect(code, stderr).toBe(0);
  const report = demoShape.parse(JSON.parse(stdout));
  expect(report).toMatchObject({
    ok: true,
    failover: { fault: "postmaster" },
    verify: { lost: 0, duplicated: 0, phantom: 0 },
  });
  expect(report.writer.acked).toBeGreaterThan(0);
});
