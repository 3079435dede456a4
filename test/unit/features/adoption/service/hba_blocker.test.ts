import { expect, test } from "vitest";
import { hbaBlockers, nodesWithoutHba } from "../../../../../src/features/adoption/service/hba_blocker.js";
import { loadText } from "../../../config/config_text.js";

const RULE = "{ hba: [host shop report 10.0.0.0/8 scram-sha-256] }";

test.each([
  ["{}", "{}", ["n1", "n2"]],
  ["{ hba: [] }", "{}", ["n1", "n2"]],
  ["{}", RULE, ["n2"]],
  [RULE, "{}", []],
])("with postgres: %s, and %s for n1, an adoption is blocked by %j", async (shared, own, expected) => {
  const { config } = await loadText(`cluster: shop
insecure: true
policy: majority
postgres: ${shared}
nodes:
  n1: { host: 10.0.0.1, postgres: ${own} }
  n2: { host: 10.0.0.2 }
  w1: { host: 10.0.0.3, witness: true }
`);
  const ids = nodesWithoutHba(config!.nodes);
  expect(ids).toEqual(expected);
  expect(hbaBlockers(ids).map(({ code }) => code)).toEqual(expected.length === 0 ? [] : ["hba"]);
});
