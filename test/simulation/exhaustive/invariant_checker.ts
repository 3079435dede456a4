import { bitsOf } from "../../unit/core/exhaustive/memberships.js";
import { Oracle } from "../../unit/core/exhaustive/oracle.js";
import type { NodeState } from "./node_state.js";
import type { Wal } from "./wal_tree.js";
import { containsWal, entriesOf, formatEntry } from "./wal_tree.js";

export interface CheckResult {
  readonly facts: readonly number[];
  readonly violation: string | null;
}

/** An event that the checker records. `record` is an acknowledged commit, or an established leader's first record. */
type Fact =
  | { readonly kind: "promoted"; readonly term: bigint; readonly node: string }
  | { readonly kind: "acknowledged" | "established"; readonly term: bigint; readonly record: Wal };

/**
 * Checks the invariants (design/invariants.md#invariants) across the cluster after each step. The core itself
 * asserts I5, I10 and everything else that a single node can check.
 */
export class InvariantChecker {
  private readonly ids: readonly string[];
  private readonly all: Fact[] = [];
  private readonly numbers = new Map<string, number>();
  /** Caches the facts and violations of each node state, by state ID. */
  private readonly shown = new Map<
    number,
    { readonly facts: readonly number[]; readonly violations: readonly string[] }
  >();

  constructor(ids: readonly string[]) {
    this.ids = ids;
  }

  /** @param i index of the node that changed. */
  check(facts: readonly number[], now: readonly NodeState[], i: number): CheckResult {
    const { facts: shown, violations } = this.factsOf(now[i] as NodeState);
    const added = shown.filter((fact) => !facts.includes(fact));
    if (added.length === 0) return { facts, violation: null };
    const all = [...facts, ...added].sort((a, b) => a - b);
    const known = all.map((id) => this.all[id] as Fact);
    const broken = [
      ...violations,
      ...checkOneLeaderPerTerm(known),
      ...checkCommitsPreserved(known, now, this.ids),
      ...checkSingleHistory(known, now),
    ];
    return { facts: all, violation: broken[0] ?? null };
  }

  /** The kinds and terms of all facts that the search has reached. */
  reached(): string[] {
    return [...new Set(this.all.map(({ kind, term }) => `${kind} ${term}`))].sort();
  }

  private factsOf(local: NodeState) {
    const cached = this.shown.get(local.id);
    if (cached !== undefined) return cached;
    const facts: Fact[] = [];
    const { postgres, state } = local;
    if (postgres.primary > 0n) facts.push({ kind: "promoted", term: postgres.primary, node: state.config.self });
    const { leading } = state.volatile;
    const first = leading?.stage === "established" ? at(postgres.log, leading.firstRecord ?? 0n) : undefined;
    if (leading?.stage === "established" && first !== undefined)
      facts.push({ kind: "established", term: leading.term, record: first });
    const commits = releasedCommits(local);
    for (const { record } of commits) facts.push({ kind: "acknowledged", term: record.timeline, record });
    const violations = commits.flatMap(({ record, holders }) => checkPolicySatisfied(local, holders, record));
    const shown = { facts: facts.map((fact) => this.numberOf(fact)), violations };
    this.shown.set(local.id, shown);
    return shown;
  }

  private numberOf(fact: Fact): number {
    const text = `${fact.kind} ${fact.term} ${fact.kind === "promoted" ? fact.node : fact.record.id}`;
    const cached = this.numbers.get(text);
    if (cached !== undefined) return cached;
    this.numbers.set(text, this.all.length);
    return this.all.push(fact) - 1;
  }
}

function at(log: Wal | null, lsn: bigint): Wal | undefined {
  return entriesOf(log).find((l) => l.lsn === lsn);
}

/** The commits that PostgreSQL would release, based only on the current synchronous_standby_names. */
function releasedCommits({ postgres }: NodeState): { readonly record: Wal; readonly holders: readonly string[] }[] {
  const { primary, names, log, acknowledged } = postgres;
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
function checkPolicySatisfied(leader: NodeState, holders: readonly string[], record: Wal): string[] {
  const { leading } = leader.state.volatile;
  const self = leader.state.config.self;
  const rulesets = leading === null ? [] : [...leading.effectiveRulesets];
  return rulesets
    .filter((ruleset) => !new Oracle(ruleset).holds(Number(self.slice(1)), bitsOf([self, ...holders])))
    .map(
      () =>
        `I6: ${formatEntry(record.entry)} was released by ${self}+${holders.join("+")}, which does not satisfy the ` +
        "policy",
    );
}

function checkOneLeaderPerTerm(facts: readonly Fact[]): string[] {
  const terms = facts.filter((f) => f.kind === "promoted").map((f) => f.term);
  return terms
    .filter((term, n) => terms.indexOf(term) !== n)
    .map((term) => `I3: two nodes were promoted in term ${term}`);
}

/** I1 in its strong form, and I4: every later leader has all acknowledged commits when it is promoted. */
function checkCommitsPreserved(facts: readonly Fact[], now: readonly NodeState[], ids: readonly string[]): string[] {
  return now.flatMap(({ postgres }, n) =>
    facts
      .filter((f) => f.kind === "acknowledged" && postgres.primary > f.term && !containsWal(postgres.log, f.record))
      .map(
        (f) => `I1: ${ids[n]} was promoted in term ${postgres.primary} without a commit acknowledged in term ${f.term}`,
      ),
  );
}

/** I2: an established leader has the first record of every earlier established leader. */
function checkSingleHistory(facts: readonly Fact[], now: readonly NodeState[]): string[] {
  return now.flatMap(({ postgres, state }) => {
    const { leading } = state.volatile;
    if (leading?.stage !== "established") return [];
    return facts
      .filter((f) => f.kind === "established" && f.term < leading.term && !containsWal(postgres.log, f.record))
      .map((f) => `I2: the leader of term ${leading.term} is established without the first record of term ${f.term}`);
  });
}
