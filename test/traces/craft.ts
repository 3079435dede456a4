import type { Policy } from "../../src/core/ruleset/policy.js";
import type { Ruleset, RulesetRecord } from "../../src/core/ruleset/ruleset.js";
import { perLeader } from "../unit/core/policy_oracle.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/** Parses the labels of a node: `n1/a` sets the zone, and `n1@east` the region. */
export function parseZone(word: string): Readonly<Record<string, string>> {
  const [, region] = word.split("@");
  if (region !== undefined) return { region };
  const [, zone] = word.split("/");
  return zone === undefined ? {} : { zone };
}

/**
 * Parses `majority`, `at_least K`, `zones K`, `other_zone`, `same_region`, or per-leader quorums: in
 * `n1:n2+n3 n4:n5|n6`, n4 needs n5 or n6.
 */
export function parsePolicy(words: readonly string[]): Policy {
  const quorumsOf = words.filter((word) => /^n\d:/.test(word)).map((word) => word.split(":"));
  if (quorumsOf.length > 0) {
    const quorums = quorumsOf.map(([leader, sets = ""]) => [leader, sets.split("|").map((set) => set.split("+"))]);
    return perLeader(Object.fromEntries(quorums));
  }
  if (words.includes("other_zone")) return { at_least: 1, of: { other: "zone" } };
  if (words.includes("same_region")) return { at_least: 2, of: { same: "region" } };
  const zones = words.indexOf("zones");
  if (zones >= 0) return { spread: "zone", at_least: Number(words[zones + 1]) };
  const at = words.indexOf("at_least");
  return at < 0 ? "majority" : { at_least: Number(words[at + 1]) };
}

/**
 * Sets up the disk of a machine before it starts: `n1 promise=3 log=2 proposed(2,0){n1 n2!} x decided(2,0) 3 y`.
 *
 * A number starts a timeline, and any other word is a write. `!` marks an ineligible member, `*` a witness,
 * `(2,1)@n1` names the writer of the record, `led=` the last term that the node has led,
 * `acked=` lists the acknowledged writes, and `system=` sets the system identifier. With
 * `held=no` the state file does not record that the node has data. With `foreign=primary|standby|stopped_primary` the
 * server is unmanaged, and `objects=CODE` blocks its adoption. With `adopting=yes` it is being adopted and its WAL has
 * no ruleset yet.
 */
export function craft(world: ScriptedCluster, line: string): void {
  const [, id = "", rest = ""] = /^(\S+)\s*(.*)$/.exec(line) ?? [];
  const machine = world.machine(id);
  const promise = BigInt(/promise=(\d+)/.exec(rest)?.[1] ?? 0);
  for (const write of /acked=(\S+)/.exec(rest)?.[1]?.split(",") ?? []) world.acknowledged.set(write, 0n);
  const log = /log=(.*)$/.exec(rest)?.[1] ?? "";
  const { postgres } = machine;
  let timeline = 1n;
  let before = "";
  for (const [word] of log.matchAll(/\w+\(\d+,\d+\)(@n\d)?(\{[^}]*\})?|\S+/g)) {
    if (/^\d+$/.test(word)) timeline = BigInt(word);
    else if (word.includes("(")) postgres.append(timeline, { record: recordFrom(word) });
    else postgres.append(timeline, { write: word });
    before += ` ${word}`;
    // Nodes with a common WAL prefix share the same record objects.
    const last = postgres.log.at(-1);
    if (last === undefined || /^\d+$/.test(word)) continue;
    const shared = world.crafted.get(before) ?? last;
    world.crafted.set(before, shared);
    postgres.log = [...postgres.log.slice(0, -1), shared];
  }
  const hasData = postgres.log.length > 0;
  const system = /system=(\S+)/.exec(rest)?.[1] ?? "system-crafted";
  if (hasData) Object.assign(postgres, { data: "present", system });
  const foreign = /foreign=(stopped_)?(primary|standby)/.exec(rest);
  const objection = /objects=(\S+)/.exec(rest)?.[1];
  if (foreign !== null)
    postgres.foreign = {
      running: foreign[1] === undefined,
      primary: foreign[2] === "primary",
      objections: objection === undefined ? [] : [{ code: objection, reason: objection, nextStep: "fix it" }],
    };
  const held = hasData && foreign === null && !/held=no/.test(rest);
  const word = world.durableOf(machine);
  machine.disk = {
    ...word,
    promise: { term: promise, attempt: promise === 0n ? null : { node: "n9", nonce: "crafted" } },
    // Peers remember only promises that this node made in an earlier sidecar run.
    promises:
      word.promise.term === promise ? word.promises : [0n, promise].map((term) => ({ term, sidecarStart: "crafted" })),
    promotionStarted: BigInt(/led=(\d+)/.exec(rest)?.[1] ?? word.promotionStarted),
    ...(held ? { hadData: true, systemIdentifier: system } : {}),
    ...(rest.includes("adopting=yes") ? { adopting: { systemIdentifier: system } } : {}),
  };
}

function recordFrom(word: string): RulesetRecord {
  const parts = /^(\w+)\((\d+),(\d+)\)(?:@(n\d))?(?:\{([^}]*)\})?$/.exec(word);
  if (parts === null) throw new Error(`not a ruleset record: ${word}`);
  const [, state = "", term = "", subterm = "", writtenBy = "n9", members] = parts;
  return {
    number: { term: BigInt(term), subterm: Number(subterm) },
    state: state as RulesetRecord["state"],
    ruleset: members === undefined ? null : rulesetFrom(members),
    writtenBy,
  };
}

function rulesetFrom(text: string): Ruleset {
  const words = text.split(/\s+/);
  const cohort = words
    .filter((w) => /^n\d[!*]?(\/\w+)?$/.test(w))
    .map((w) => ({
      id: w.slice(0, 2),
      incarnation: `${w.slice(0, 2)}-a`,
      labels: parseZone(w),
      eligible: w[2] !== "!" && w[2] !== "*",
    }))
    .map((member) => (words.includes(`${member.id}*`) ? { ...member, witness: true as const } : member));
  return { policy: parsePolicy(words), members: cohort };
}
