import { join } from "node:path";
import { expect, test } from "vitest";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { registerConfigCheck } from "../../../../src/commands/config_check.js";
import { checkLabelsOfNewNode } from "../../../../src/config/label_checks.js";
import { buildTargetRuleset } from "../../../../src/core/leader/change/target_ruleset.js";
import { findSpellingConflict } from "../../../../src/core/ruleset/label_spellings.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../../src/core/state/state.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";
import { cli } from "../../cli/cli_run.js";
import { loadText } from "../../config/config_text.js";

const inZones = (zones: readonly string[]) =>
  zones.map((zone, i) => ({ id: `n${i + 1}`, incarnation: "i", labels: { zone }, eligible: true }));

test.each([
  ["eu-1a", "EU-1a", true],
  ["eu-1a", "eu-1a ", true],
  ["eu-1a", "eu\u20131a", true],
  ["eu-1a", "eu\u22121a", true],
  ["eu-1a", "eu_1_a", true],
  ["eu-1a", "eu-1a\u200b", true],
  ["eu-1a", "eu-\uff11a", true],
  ["Z\u00fcrich", "Zu\u0308rich", true],
  ["Stra\u00dfe", "STRASSE", true],
  ["1", "01", true],
  ["eu-1a", "eu-1a", false],
  ["eu-1a", "eu-1b", false],
  ["1-11", "11-1", false],
  ["1", "10", false],
  ["\u6771", "\u897f", false],
])("the zones %j and %j differ only in spelling: %s", (a, b, conflicts) => {
  expect(findSpellingConflict(inZones([a, b])) !== null).toBe(conflicts);
});

test("compares the names of labels, and values only within one label", () => {
  const conflicts = (...labels: Record<string, string>[]) =>
    findSpellingConflict(labels.map((each, i) => ({ id: `n${i}`, labels: each }))) !== null;
  expect(conflicts({ region: "east" }, { Region: "west" })).toBe(true);
  expect(conflicts({ region: "east" }, { zone: "East" })).toBe(false);
  expect(conflicts({ noloadbalance: "true" }, { noloadbalance: "True" })).toBe(false);
});

test.each([
  ["adds a spelling", ["a", "b", "c"], ["a", "A", "c"], false],
  ["joins a node with another spelling", ["a", "b", "c"], ["a", "b", "c", "C"], false],
  ["adds a third spelling", ["a", "A", "c"], ["a", "A", "c", "a."], false],
  ["renames a zone everywhere", ["a", "a", "c"], ["A", "A", "c"], true],
  ["keeps a stored conflict", ["a", "A", "c"], ["a", "A", "c", "d"], true],
  ["repairs a stored conflict", ["a", "A", "c"], ["a", "a", "c"], true],
])("a ruleset change that %s: from %j to %j is accepted: %s", (_, before, after, ok) => {
  const current: Ruleset = { policy: "majority", members: inZones(before) };
  const targetMembers = inZones(after).map(({ id, labels }) => ({
    id,
    labels,
    readmit: false,
    eligible: null,
    priority: null,
  }));
  expect(buildTargetRuleset(current, { policy: null, targetMembers }, () => "i")).toMatchObject(
    ok ? { ok } : { ok, refusal: { code: "invalid_ruleset" } },
  );
});

test("a leader reports a conflict in its ruleset until it is repaired", () => {
  const world = new ScriptedCluster();
  new Script(world).run("cluster n1 n2 n3\nstart n1 n2 n3\nadvance 3000");
  const state = world.machine("n1").loop?.state as State;
  const codesWith = (zones: readonly string[]) => {
    const leading = { ...state.volatile.leading!, ruleset: { policy: "majority" as const, members: inZones(zones) } };
    return statusOf({ ...state, volatile: { ...state.volatile, leading } }).problems?.map(({ code }) => code) ?? [];
  };
  expect([codesWith(["a", "A", "b"]), codesWith(["a", "a", "b"])]).toEqual([["label_spellings_differ"], []]);
});

test("config check and a new node refuse a file with a conflict, and an existing node starts", async () => {
  const { config, directory } = await loadText(`cluster: shop
insecure: true
policy: { zones: 2 }
nodes:
  n1: { host: 10.0.0.1, labels: { zone: eu-1a } }
  n2: { host: 10.0.0.2, labels: { zone: EU-1a } }
  n3: { host: 10.0.0.3, labels: { zone: eu-1b } }
`);
  const args = ["config", "check", join(directory, "quorate.yaml"), "-o", "json"];
  const { code, stdout } = await cli(args, [registerConfigCheck]);
  expect([code, JSON.parse(stdout)]).toMatchObject([
    EXIT.configuration,
    { problems: [{ path: "nodes.n2.labels.zone", message: expect.stringMatching(/eu-1a.*EU-1a/) }] },
  ]);
  expect(checkLabelsOfNewNode(config!, { hadData: false, systemIdentifier: null })?.code).toBe(
    "label_spellings_differ",
  );
  expect(checkLabelsOfNewNode(config!, { hadData: true, systemIdentifier: "7" })).toBeNull();
});
