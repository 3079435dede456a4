import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { satisfied } from "../../../src/core/quorum/policy.js";
import { suffices } from "../../../src/core/quorum/sufficiency.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import { readPolicy } from "../../../src/core/ruleset/read_policy.js";
import { loadText } from "./config_text.js";
import { HEAD, rulesetOver, survivalRow } from "./durability_docs.js";

const PAGE = readFileSync(new URL("../../../docs/concepts/durability.md", import.meta.url), "utf8");
const EQUIVALENTS = readFileSync(new URL("../../../docs/introduction/comparison.md", import.meta.url), "utf8");
const NODES = ["a1", "a2", "b1", "b2", "c1", "c2"].map(
  (id, i) => `  ${id}: { host: 10.0.0.${i + 1}, labels: { zone: ${id.charAt(0)} } }`,
);

function policyOf(text: string): Policy {
  const read = readPolicy(parse(text));
  if (!read.ok) throw new Error(`${text}: ${read.message}`);
  return read.policy;
}

const cells = (row: string) => row.split(/ ?\| ?/).slice(1, -1);
/** `| Raft | \`majority\` | why |` */
const SYSTEMS = new Map(
  [...EQUIVALENTS.matchAll(/^\| ([^|]+) \| `([^`|]+)` \| [^|]+ \|$/gm)].map(([, name = "", form = ""]) => [name, form]),
);

/** Returns each row of a fault tolerance table, with the policy from the preceding YAML block or heading. */
function tableRows(): [policy: string, row: readonly string[]][] {
  const rows: [string, readonly string[]][] = [];
  let [policy, head] = ["", ""];
  for (const line of PAGE.split("\n")) {
    policy = /^policy: ([^#]*[^# ])/.exec(line)?.[1] ?? /^### (\w+)$/.exec(line)?.[1] ?? policy;
    if (!line.startsWith("|")) head = "";
    else if (head === "") head = line;
    else if (head.includes(HEAD.join(" | ")) && !line.startsWith("|---")) {
      rows.push([policy, cells(line).map((cell) => (/^`[^`]*`$/.test(cell) ? cell.slice(1, -1) : cell))]);
    }
  }
  return rows;
}

describe("docs/concepts/durability.md", () => {
  test.each(tableRows())("the table row for %s matches the code: %j", (policy, row) => {
    expect(row).toEqual(survivalRow(policyOf(policy), row[0] ?? ""));
  });

  test("has a fault tolerance table for each documented policy", () => {
    const policies = tableRows().map(([policy]) => policy);
    for (const preset of ["majority", "{ at_least: 2 }", "{ zones: 2 }", "{ zones: 3 }", "all"])
      expect(policies).toContain(preset);
    expect([...SYSTEMS.keys()].length).toBe(8);
    expect(tableRows().length).toBeGreaterThan(12);
  });

  test.each([
    ["semi_sync", "{ at_least: 2 }"],
    ["other_zone", "{ zones: 2 }"],
  ])("%s tolerates the same failures as %s", (name, other) => {
    expect(PAGE).toContain(`- \`${name}\` is \`${other.slice(2, -2)}\``);
    for (const nodes of ["a1 b1 c1", "a1 a2 b1 b2", "a1 a2 b1 b2 c1", "a1 a2 b1 b2 c1 c2"])
      expect(survivalRow(policyOf(name), nodes)).toEqual(survivalRow(policyOf(other), nodes));
  });

  test("every example policy is a valid configuration", async () => {
    const written = [...PAGE.matchAll(/^```yaml\n([\s\S]*?)^```/gm)].flatMap(([, text = ""]) =>
      text.split(/^(?=policy:)/m),
    );
    expect(written.length).toBeGreaterThan(8);
    for (const policy of written) {
      const { config, lines } = await loadText(`cluster: shop\ninsecure: true\nnodes:\n${NODES.join("\n")}\n${policy}`);
      expect(config === null ? [policy, ...lines] : null).toBeNull();
    }
  });

  test("each diagram shows a minimal quorum of its policy, including the leader", () => {
    const diagrams = [...PAGE.matchAll(/^### (\w+)$[\s\S]*?^(zone a .*)$/gm)];
    expect(diagrams.length).toBe(4);
    for (const [, preset = "", diagram = ""] of diagrams) {
      const nodes = [...diagram.matchAll(/zone (\w) ([●○]+)/g)].flatMap(([, zone = "", marks = ""]) =>
        [...marks].map((mark, i) => ({ id: `${zone}${i + 1}`, holds: mark === "●" })),
      );
      const form = { at_least: "{ at_least: 2 }", zones: "{ zones: 2 }" }[preset] ?? preset;
      const ruleset = rulesetOver(policyOf(form), nodes.map(({ id }) => id).join(" "));
      const holders = nodes.flatMap(({ id, holds }) => (holds ? [id] : []));
      expect([preset, satisfied(ruleset, "a1", new Set(holders))]).toEqual([preset, true]);
      for (const id of holders.filter((holder) => holder !== "a1")) {
        const fewer = new Set(holders.filter((other) => other !== id));
        expect([preset, satisfied(ruleset, "a1", fewer)]).toEqual([preset, false]);
      }
    }
  });
});

describe("known systems as special cases", () => {
  const five = "a1 a2 b1 b2 c1";
  /**
   * With a1 as leader: a set that is a quorum, one that is not, a recruitment that elects a1, and one that does not.
   */
  test.each<[system: string, nodes: string, commit: string, not: string, elect: string, nor: string]>([
    ["Raft", five, "a1 a2 b1", "a1 a2", "a1 b1 c1", "a1 b1"],
    ["Flexible Paxos", five, "a1 a2", "a1", "a1 a2 b1 b2", "a1 a2 b1"],
    ["Viewstamped Replication", five, "a1 b1 b2", "a1 c1", "a1 a2 c1", "a1 a2"],
    ["Multigres, `AT_LEAST_3`", five, "a1 a2 b1", "a1 a2", "a1 a2 b1", "a1 b1"],
    // Two standbys in the same cell, outside the leader's: `ANY 2` would wrongly acknowledge this commit.
    ["Multigres, `MULTI_CELL_AT_LEAST_3`", "a1 b1 b2 c1", "a1 b1 c1", "a1 b1 b2", "a1 b2 c1", "a1 b1 b2"],
    ["Vitess, `semi_sync`", "a1 a2 b1 b2", "a1 a2", "a1", "a1 a2 b1", "a1 b1"],
    ["Vitess, `cross_cell`", "a1 a2 b1 b2", "a1 b1", "a1 a2", "a1 b1 b2", "a1 b1"],
  ])("%s", (system, nodes, commit, noCommit, elect, noElect) => {
    const ruleset = rulesetOver(policyOf(SYSTEMS.get(system) ?? ""), nodes);
    const set = (ids: string) => new Set(ids.split(" "));
    expect([commit, noCommit].map((ids) => satisfied(ruleset, "a1", set(ids)))).toEqual([true, false]);
    expect([elect, noElect].map((ids) => suffices([ruleset], set(ids), "a1"))).toEqual([true, false]);
  });
});
