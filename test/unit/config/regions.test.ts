import { describe, expect, it } from "vitest";
import { bootstrapRuleset } from "../../../src/config/policy.js";
import { formatRuleset, parseRuleset } from "../../../src/postgres/rulesets/ruleset_json.js";
import { loadText } from "./config_text.js";

const SAME_REGION = "{ at_least: 2, of: { same: region } }";
const TWO_REGIONS = "{ label: region, at_least: 2 }";
const inRegion = (region: string, more = "") => `labels: { region: ${region} }${more}`;
const NODES = {
  a1: inRegion("east"),
  a2: inRegion("east"),
  a3: inRegion("east"),
  b1: inRegion("west"),
  b2: inRegion("west"),
};

async function load(regions: string, policy = SAME_REGION, nodes: Record<string, string> = {}) {
  const lines = Object.entries({ ...NODES, ...nodes }).map(
    ([id, keys], i) => `  ${id}: { host: 10.0.0.${i + 1}, ${keys} }`,
  );
  const text = ["cluster: shop", "insecure: true", `policy: ${policy}`, `regions: ${regions}`, "nodes:", ...lines];
  const { config, locations } = await loadText(text.join("\n"));
  return { config, paths: locations.map((location) => location.split(" ")[1]) };
}

describe("the section regions", () => {
  it("makes only the home region eligible with manual failover, in a ruleset that can be stored", async () => {
    const { config, paths } = await load("{ home: east, failover: manual }");
    expect(paths).toEqual([]);
    if (config === null) throw new Error("refused");
    const bootstrapped = bootstrapRuleset(config);
    expect(bootstrapped.members.filter(({ eligible }) => eligible).map(({ id }) => id)).toEqual(["a1", "a2", "a3"]);
    const cohort = bootstrapped.members.map((member) => ({ ...member, incarnation: "x" }));
    const ruleset = { ...bootstrapped, members: cohort, previousHome: "west" };
    expect(parseRuleset(formatRuleset(ruleset))).toEqual({ ruleset });
  });

  it("accepts a witness at a third site without warnings", async () => {
    const loaded = await load("{ home: east }", TWO_REGIONS, { w1: inRegion("third", ", witness: true") });
    expect(loaded).toMatchObject({ config: { regions: { home: "east", failover: "automatic" } }, paths: [] });
  });

  const neverLeads = { b1: inRegion("west", ", lead: false"), b2: inRegion("west", ", lead: false") };

  it.each([
    ["a missing home", "{ failover: manual }", {}, "regions.home"],
    ["an unknown region", "{ home: north, failover: manual }", {}, "regions.home"],
    ["an unknown failover mode", "{ home: east, failover: never }", {}, "regions.failover"],
    ["a data node without a region", "{ home: east, failover: manual }", { b2: "priority: 2" }, "nodes.b2"],
    ["a home in which no node may lead", "{ home: west, failover: manual }", neverLeads, "regions.home"],
  ])("rejects %s", async (_, regions, nodes, path) => {
    expect(await load(regions, SAME_REGION, nodes)).toEqual({ config: null, paths: [path] });
  });

  it.each([
    ["a witness without a region", "{ home: east, failover: manual }", { w1: "witness: true" }, "nodes.w1"],
    ["no other region that may lead", "{ home: east }", neverLeads, "regions"],
    ["a region too small to be the home", "{ home: east, failover: manual }", { b2: inRegion("east") }, "regions"],
    ["elections that need both regions", "{ home: east }", {}, "regions"],
  ])("warns about %s", async (_, regions, nodes, path) => {
    const { config, paths } = await load(regions, SAME_REGION, nodes);
    expect(config).not.toBeNull();
    expect(paths).toContain(path);
  });
});
