import { expect, test } from "vitest";
import type { Ruleset, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { formatRuleset, parseRuleset } from "../../../src/postgres/rulesets/ruleset_json.js";
import { formatRulesetMessage, parseRulesetMessage } from "../../../src/postgres/rulesets/wal_message.js";
import { durableCodec } from "../../../src/sidecar/state_files/durable_codec.js";

const MOVE = '"number":1,"place":"8.2","term":{"$bigint":"2"},"sidecarStart":"b"';
const STATE =
  '{"cluster":"shop","node":"n1","incarnation":"a","systemIdentifier":"7","promise":{"term":{"$bigint":"2"},' +
  '"attempt":null},"nonVoter":false,"promotionStarted":{"$bigint":"2"},"founding":{"$bigint":"2"},' +
  '"joining":{"$bigint":"0"},"pause":{"paused":false,"number":0,"by":""},"place":"8.2",' +
  `"moved":{${MOVE}},"moves":[{"node":"n2","incarnation":"c",${MOVE}}],"givenUp":true,"ofLaterVersion":1,` +
  '"held":true,"promises":[{"term":{"$bigint":"2"},"boot":"b"}]}';

const MEMBERS = '[{"id":"n1","incarnation":"a","labels":{"place":"x","members":"y"},"eligible":true}]';
const RULESET = `{"policy":{"kind":"majority"},"cohort":${MEMBERS},"home":"east"}`;
const ruleset: Ruleset = { policy: "majority", members: JSON.parse(MEMBERS), home: "east" };

test("the state file keeps its released bytes", () => {
  const durable = durableCodec.decode(STATE, 3);
  const at = { location: "8.2" };
  expect(durable).toMatchObject({ bootstrapping: 2n, forceRemoved: true, ...at, moved: at, moves: [at] });
  expect(durableCodec.encode(durable)).toBe(STATE);
});

test("a ruleset keeps its released bytes", () => {
  expect(parseRuleset(RULESET)).toEqual({ ruleset });
  expect(formatRuleset(ruleset)).toBe(RULESET);
});

test("a forced removal in the WAL keeps its released bytes", () => {
  const text =
    `[{"term":"3","subterm":0,"state":"proposed","ruleset":${JSON.stringify(RULESET)},"written_by":"n1",` +
    '"given_up":[{"id":"n2","incarnation":"c"}]}]';
  const forceRemoved = [{ id: "n2", incarnation: "c" }];
  const record: RulesetRecord = {
    number: { term: 3n, subterm: 0 },
    state: "proposed",
    ruleset,
    writtenBy: "n1",
    forceRemoved,
  };
  expect(parseRulesetMessage(text)).toEqual([record]);
  expect(formatRulesetMessage([record])).toBe(text);
});
