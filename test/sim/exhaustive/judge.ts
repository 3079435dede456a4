import { bitsOf } from "../../core/exhaustive/every_cohort.js";
import { Oracle } from "../../core/exhaustive/oracle.js";
import type { Log } from "./log_tree.js";
import { entriesOf, holds, textOf } from "./log_tree.js";
import type { Local } from "./node_table.js";

export interface Verdict {
  readonly facts: readonly number[];
  readonly violation: string | null;
}

/** An event that the checker records. `record` is an acknowledged commit, or an established leader's first record. */
type Fact =
  | { readonly kind: "promoted"; readonly term: bigint; readonly node: string }
  | { readonly kind: "acknowledged" | "established"; readonly term: bigint; readonly record: Log };

/**
 * Checks the invariants (docs/development/protocol.md#invariants) across the cluster after each step. The core itself
 * asserts I5, I10 and everything else that a single node can check.
 */
export class Judge {
  private readonly ids: readonly string[];
  private readonly all: Fact[] = [];
  private readonly numbers = new Map<string, number>();
  /** Caches the facts and violations of each node state, by state ID. */
  private readonly shown = new Map<number, { readonly facts: readonly number[]; readonly wrong: readonly string[] }>();

  constructor(ids: readonly string[]) {
    this.ids = ids;
  }

  /** @param i index of the node that changed. */
  look(facts: readonly number[], now: readonly Local[], i: number): Verdict {
    const { facts: shown, wrong } = this.shownBy(now[i] as Local);
    const added = shown.filter((fact) => !facts.includes(fact));
    if (added.length === 0) return { facts, violation: null };
    const all = [...facts, ...added].sort((a, b) => a - b);
    const known = all.map((id) => this.all[id] as Fact);
    const broken = [...wrong, ...oneLeaderATerm(known), ...preserved(known, now, this.ids), ...oneHistory(known, now)];
    return { facts: all, violation: broken[0] ?? null };
  }

  /** The kinds and terms of all facts that the search has reached. */
  reached(): string[] {
    return [...new Set(this.all.map(({ kind, term }) => `${kind} ${term}`))].sort();
  }

  private shownBy(local: Local) {
    const found = this.shown.get(local.id);
    if (found !== undefined) return found;
    const facts: Fact[] = [];
    const { table, state } = local;
    if (table.primary > 0n) facts.push({ kind: "promoted", term: table.primary, node: state.config.self });
    const { leading } = state.volatile;
    const first = leading?.stage === "established" ? at(table.log, leading.firstRecord ?? 0n) : undefined;
    if (leading?.stage === "established" && first !== undefined)
      facts.push({ kind: "established", term: leading.term, record: first });
    const commits = released(local);
    for (const { record } of commits) facts.push({ kind: "acknowledged", term: record.timeline, record });
    const wrong = commits.flatMap(({ record, holders }) => enforcedIsJudged(local, holders, record));
    const shown = { facts: facts.map((fact) => this.numberOf(fact)), wrong };
    this.shown.set(local.id, shown);
    return shown;
  }

  private numberOf(fact: Fact): number {
    const text = `${fact.kind} ${fact.term} ${fact.kind === "promoted" ? fact.node : fact.record.id}`;
    const found = this.numbers.get(text);
    if (found !== undefined) return found;
    this.numbers.set(text, this.all.length);
    return this.all.push(fact) - 1;
  }
}

function at(log: Log | null, lsn: bigint): Log | undefined {
  return entriesOf(log).find((l) => l.lsn === lsn);
}

/** The commits that PostgreSQL would release, based only on the current synchronous_standby_names. */
function released({ table }: Local): { readonly record: Log; readonly holders: readonly string[] }[] {
  const { primary, names, log, acknowledged } = table;
  if (primary === 0n) return [];
  const need = Number(/^ANY (\d+)/.exec(names)?.[1] ?? 0);
  const listed = [...names.matchAll(/"([^"@]+)@(\d+)"/g)]
    .filter(([, , term]) => BigInt(term ?? 0) === primary)
    .map(([, id]) => id ?? "");
  const commits = entriesOf(log).filter((l) => l.timeline === primary && l.entry.kind === "write");
  return commits
    .map((record) => ({ record, holders: listed.filter((id) => (acknowledged[id] ?? 0n) >= record.lsn) }))
    .filter(({ holders }) => holders.length >= need);
}

/** I6: the nodes whose acks release a commit satisfy the policy of every ruleset in effect on this leader. */
function enforcedIsJudged(leader: Local, holders: readonly string[], record: Log): string[] {
  const { leading } = leader.state.volatile;
  const self = leader.state.config.self;
  const rules = leading === null ? [] : [...leading.rulesInForce];
  return rules
    .filter((ruleset) => !new Oracle(ruleset).holds(Number(self.slice(1)), bitsOf([self, ...holders])))
    .map(
      () =>
        `I6: ${textOf(record.entry)} was released by ${self}+${holders.join("+")}, which does not satisfy the ` +
        "policy",
    );
}

function oneLeaderATerm(facts: readonly Fact[]): string[] {
  const terms = facts.filter((f) => f.kind === "promoted").map((f) => f.term);
  return terms
    .filter((term, n) => terms.indexOf(term) !== n)
    .map((term) => `I3: two nodes were promoted in term ${term}`);
}

/** I1 in its strong form, and I4: every later leader has all acknowledged commits when it is promoted. */
function preserved(facts: readonly Fact[], now: readonly Local[], ids: readonly string[]): string[] {
  return now.flatMap(({ table }, n) =>
    facts
      .filter((f) => f.kind === "acknowledged" && table.primary > f.term && !holds(table.log, f.record))
      .map(
        (f) => `I1: ${ids[n]} was promoted in term ${table.primary} without a commit acknowledged in term ${f.term}`,
      ),
  );
}

/** I2: an established leader has the first record of every earlier established leader. */
function oneHistory(facts: readonly Fact[], now: readonly Local[]): string[] {
  return now.flatMap(({ table, state }) => {
    const { leading } = state.volatile;
    if (leading?.stage !== "established") return [];
    return facts
      .filter((f) => f.kind === "established" && f.term < leading.term && !holds(table.log, f.record))
      .map((f) => `I2: the leader of term ${leading.term} is established without the first record of term ${f.term}`);
  });
}
