import { describe, expect, test } from "vitest";
import { initialRuleset } from "../../../src/config/initial_ruleset.js";
import { readPolicy } from "../../../src/core/ruleset/read_policy.js";
import { loadText } from "./config_text.js";

/** Two zones with two nodes each, and a third zone with one node. */
const SPREAD = `cluster: shop
nodes:
  n1: { host: 10.0.0.1, labels: { zone: a, rack: 1.10 } }
  n2: { host: 10.0.0.2, labels: { zone: a, rack: 1.20 } }
  n3: { host: 10.0.0.3, labels: { zone: b, rack: 1.10 } }
  n4: { host: 10.0.0.4, labels: { zone: b, rack: 1.20 } }
  n5: { host: 10.0.0.5, labels: { zone: c, rack: 1.10 } }
insecure: true
policy: `;
const at_least = (copies: number, of?: unknown) => (of === undefined ? { at_least: copies } : { at_least: copies, of });

test.each<[string, unknown]>([
  ["majority", "majority"],
  ["all", "all"],
  ["semi_sync", at_least(2)],
  ["Other_Zone", at_least(1, { other: "zone" })],
  ["{ at_least: 2 }", at_least(2)],
  ["{ at_least: 2, of: { other: zone } }", at_least(2, { other: "zone" })],
  ["{ zones: 2 }", { spread: "zone", at_least: 2 }],
  ["zones:3", { spread: "zone", at_least: 3 }],
  ["{ label: rack, at_least: 2 }", { spread: "rack", at_least: 2 }],
  ["{ spread: rack, at_least: 2 }", { spread: "rack", at_least: 2 }],
  ["{ at_least: 2, of: [n4, n1] }", at_least(2, ["n1", "n4"])],
  ["{ at_least: { copies: 2, of: [n4, n1] } }", at_least(2, ["n1", "n4"])],
  [
    "{ all: [{ at_least: 2 }, { at_least: 1, of: { rack: 1.10 } }] }",
    { all: [at_least(2), at_least(1, { rack: "1.10" })] },
  ],
  [
    "{ any: [{ at_least: 2, of: { same: rack } }, zones:2] }",
    { any: [at_least(2, { same: "rack" }), { spread: "zone", at_least: 2 }] },
  ],
  ["{ weight: { n1: 3, n2: 1, n3: 1 }, at_least: 4 }", { weight: { n1: 3, n2: 1, n3: 1 }, at_least: 4 }],
  [
    "{ leaders: { n1: { at_least: 1, of: [n2, n3] }, n4: semi_sync } }",
    { leaders: { n1: at_least(1, ["n2", "n3"]), n4: at_least(2) } },
  ],
])("accepts %s", async (written, policy) => {
  const { config, lines } = await loadText(`${SPREAD}${written}\n`);
  expect(config?.policy ?? lines).toEqual(policy);
  expect(readPolicy(policy)).toEqual({ ok: true, policy });
});

/** Each invalid policy produces one line, with the cause and a hint. */
const REFUSED: readonly (readonly [written: string, location: string, message: string])[] = [
  [
    "{ zones: 4 }",
    "9:11 policy.zones",
    "the policy requires copies in 4 zones, but the nodes are in only 3 (a, b, c); lower the number to 3 or less, or assign nodes to another zone",
  ],
  [
    "{ label: dc, at_least: 2 }",
    "9:22 policy.at_least",
    "the policy requires copies in 2 dcs, but no node has the label dc; set the label on every node, as in `labels: { dc: a }`",
  ],
  [
    "{ zones: 1 }",
    "9:11 policy.zones",
    "the leader alone counts as 1 zone, so a failover would require the failed leader; use 2 or more",
  ],
  [
    "{ all: [majority, { at_least: 1, of: [n1, n22] }] }",
    "9:42 policy.all.1.of",
    "the policy refers to nodes that are not members: n22; use only these nodes in the policy: n1, n2, n3, n4, n5",
  ],
  [
    "{ any: [majority, { at_least: 1, of: [n1, n2] }] }",
    "9:29 policy.any.1.at_least",
    "the policy is not allowed: as leader, n1 alone satisfies the policy, so its failure would lose commits; use 2 or more, or select nodes other than the leader",
  ],
  [
    "{ at_least: 3, of: { zone: b } }",
    "9:11 policy.at_least",
    "the policy requires copies on 3 of 2 nodes with zone: b; lower the number to 2 or less, or select other nodes",
  ],
  [
    "{ at_least: 4, of: { other: zone } }",
    "9:11 policy.at_least",
    "the policy requires copies on 4 of 3 nodes in a different zone than n1; lower the number to 3 or less, or select other nodes",
  ],
  [
    "{ weight: { n1: 2, n2: 1 }, at_least: 4 }",
    "9:37 policy.at_least",
    "the policy requires a weight of 4, but the total weight of all nodes is 3; lower the number to 3 or less, or increase the weights",
  ],
  [
    "{ weight: { n1: 3, n2: 1 }, at_least: 3 }",
    "9:37 policy.at_least",
    "the policy is not allowed: n1 alone satisfies the policy with its weight of 3, so its failure would lose commits; set at_least higher than the weight of any single node",
  ],
  [
    "{ leaders: { n1: { at_least: 1 } } }",
    "9:28 policy.leaders.n1.at_least",
    "the leader alone counts as 1 copy, so a failover would require the failed leader; use 2 or more",
  ],
  ["{ leader: { n1: majority } }", "9:11 policy.leader", 'unknown policy "leader"; did you mean leaders?'],
  [
    "{ at_least: 2, off: [n1] }",
    "9:24 policy.off",
    "off is not allowed together with at_least and of; did you mean of?",
  ],
  [
    "{ zones: 2, at_least: 3 }",
    "9:21 policy.at_least",
    "at_least is not allowed together with zones; combine policies with { all: [...] } or { any: [...] }",
  ],
  ["semisync", "9:1 policy", 'unknown policy "semisync"; did you mean semi_sync?'],
  [
    "[majority, all]",
    "9:1 policy",
    '["majority","all"] is not a policy; combine policies with { all: [...] } or { any: [...] }',
  ],
  [
    "{ all: majority }",
    "9:11 policy.all",
    '"majority" is not a list of policies; use a list such as all: [majority, { zones: 2 }]',
  ],
  [
    "{ weight: { n1: 2 } }",
    "9:1 policy.at_least",
    "an empty value is not an integer; use an integer, as in at_least: 2",
  ],
  [
    "{ weight: { n1: -1 } }",
    "9:21 policy.weight.n1",
    "weight -1 is negative; use 0 for a node that does not count, as in { weight: { n1: 0, n2: 1, n3: 1 }, at_least: 2 }",
  ],
  [
    "{ at_least: 0, of: [n2] }",
    "9:11 policy.at_least",
    "0 provides no durability; use { all: [{ at_least: 2 }, { at_least: 1, of: [n2] }] }",
  ],
  [
    "{ at_least: 1, of: [n2] }",
    "9:11 policy.at_least",
    "the policy is not allowed: as leader, n2 alone satisfies the policy, so its failure would lose commits; use { all: [{ at_least: 2 }, { at_least: 1, of: [n2] }] }",
  ],
  [
    "{ at_least: 2, of: [n2] }",
    "9:11 policy.at_least",
    "the policy requires copies on 2 of 1 nodes (n2); use { all: [{ at_least: 2 }, { at_least: 1, of: [n2] }] }, or select other nodes",
  ],
  [
    "async",
    "9:1 policy",
    '"async" would keep commits only on the leader, so its failure would lose them; use { at_least: 2 }',
  ],
  ["cross_cell", "9:1 policy", '"cross_cell" is called other_zone in Quorate; use other_zone'],
  [
    "{ any: [majority, none] }",
    "9:27 policy.any.1",
    '"none" would keep commits only on the leader, so its failure would lose them; use { at_least: 2 }',
  ],
];

test.each(REFUSED)("%s is rejected at %s", async (written, location) => {
  expect(await loadText(`${SPREAD}${written}\n`)).toMatchObject({ config: null, locations: [location] });
});

test.each(REFUSED)("the message for %s", { tags: ["wording"] }, async (written, location, message) => {
  expect((await loadText(`${SPREAD}${written}\n`)).lines).toEqual([`quorate.yaml:${location}: ${message}`]);
});

const PLAIN = `cluster: shop
nodes: { n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3 } }
insecure: true
policy: { zones: 2 }
`;

describe("nodes that a policy depends on", () => {
  const refusal = (location: string, named: string) => ({
    config: null,
    locations: [location],
    lines: [expect.stringContaining(named)],
  });

  test("all or one of them lack the required label", async () => {
    expect(await loadText(PLAIN)).toMatchObject(refusal("4:11 policy.zones", "labels: { zone: a }"));
    const withoutZone = SPREAD.replace("zone: c, ", "");
    const unlabelled = await loadText(`${withoutZone}{ zones: 2 }\n`);
    expect(unlabelled).toMatchObject({ ...refusal("9:1 policy", "n5"), config: { cluster: "shop" } });
    expect(await loadText(`${withoutZone}other_zone\n`)).toMatchObject(refusal("9:1 policy", "n5"));
  });

  test("they are observers or not eligible to lead", async () => {
    const observer = SPREAD.replace("zone: c,", "zone: c,").replace("n5: {", "n5: { observer: true,");
    expect(await loadText(`${observer}{ at_least: 2, of: [n1, n5] }\n`)).toMatchObject(refusal("9:24 policy.of", "n5"));
    expect(await loadText(`${observer}{ zones: 3 }\n`)).toMatchObject(refusal("9:11 policy.zones", "(a, b)"));
    const follower = await loadText(
      `${SPREAD.replace("n1: {", "n1: { lead: false, priority: 5,")}{ at_least: 1, of: [n1] }\n`,
    );
    expect(follower.config?.nodes[0]).toMatchObject({ lead: false, priority: 5 });
    if (follower.config === null) throw new Error(follower.lines.join());
    // An omitted key must not appear in the initial ruleset, or nodes with older files could not bootstrap the cluster.
    const labels = { zone: "a", rack: "1.20" };
    expect(initialRuleset(follower.config).nodes.slice(0, 2)).toEqual([
      { id: "n1", labels: { zone: "a", rack: "1.10" }, lead: false, priority: 5 },
      { id: "n2", labels },
    ]);
    const none = SPREAD.replaceAll("{ host", "{ lead: no, host");
    expect(await loadText(`${none}majority\n`)).toMatchObject({ config: null, locations: ["9:1 policy"] });
  });
});
