import type { Effect } from "../../../src/core/messages/effects.js";
import type { Event } from "../../../src/core/messages/events.js";
import type { RecruitReply } from "../../../src/core/messages/nodes.js";
import type { State } from "../../../src/core/state/state.js";
import { contains, type History } from "../../../src/core/wal/history.js";
import { formatPosition, type Position, type Term } from "../../../src/core/wal/position.js";

interface Established {
  readonly node: string;
  readonly term: Term;
  readonly history: History;
  /** The highest recorded position that a quorum flushed in this term. */
  decided: Position;
}

interface ReceivedResponse {
  readonly by: string;
  readonly from: string;
  readonly key: string;
}

/** XLOG_BLCKSZ of all packaged PostgreSQL builds. */
const WAL_PAGE_BYTES = 8192n;

/** Collects facts while replaying the recordings of several nodes, and checks them for consistency. */
export class Facts {
  /** The nodes that started a promotion, by term and attempt. */
  private readonly began = new Map<Term, Set<string>>();
  private readonly established = new Map<Term, Established[]>();
  private readonly systems = new Map<string, string>();
  private readonly sent = new Set<string>();
  private readonly received: ReceivedResponse[] = [];
  private readonly restoreTerms = new Set<Term>();
  /** The terms of forced removals in which an operator agreed to lose the WAL of a witness. */
  private readonly strandingTerms = new Set<Term>();
  private readonly promised = new Map<string, Term>();

  observe(before: State, after: State, event: Event, effects: readonly Effect[]): void {
    const { node, incarnation, systemIdentifier } = after.durable;
    const who = `${node}/${incarnation}`;
    if (systemIdentifier !== null) this.systems.set(who, systemIdentifier);
    const { leading } = after.volatile;
    if (after.durable.promotionStarted !== before.durable.promotionStarted) {
      const term = after.durable.promotionStarted;
      this.began.set(term, (this.began.get(term) ?? new Set()).add(who));
    }
    if (leading?.stage === "established" && leading.history !== null)
      this.observeLeader(who, leading.history, leading.quorumLsn);
    if (after.durable.restoreTerm !== undefined) this.restoreTerms.add(after.durable.restoreTerm);
    const { election, leaderTransfer } = after.volatile;
    const isForced = election.stage === "promoting" && election.request.forceRemoved !== undefined;
    if (isForced && leaderTransfer?.forceRemoval?.stranded !== undefined) this.strandingTerms.add(election.term);
    this.promised.set(who, after.durable.promise.term);
    this.observeResponses(who, after, event, effects);
  }

  private observeLeader(node: string, history: History, quorumLsn: bigint): void {
    const term = history.timeline;
    const known = this.established.get(term) ?? [];
    const own = known.find((e) => e.node === node);
    // PostgreSQL flushes up to the end of a record or, in the background, up to a page boundary within a record. A
    // partial record was never acknowledged to a client.
    const isPageEnd = quorumLsn % WAL_PAGE_BYTES === 0n;
    if (isPageEnd && own !== undefined) return;
    const decided = { timeline: term, lsn: isPageEnd ? 0n : quorumLsn };
    if (own === undefined) this.established.set(term, [...known, { node, term, history, decided }]);
    else if (own.decided.lsn < quorumLsn) own.decided = decided;
  }

  /** Every response that a coordinator received must appear in the sender's recording. */
  private observeResponses(who: string, after: State, event: Event, effects: readonly Effect[]): void {
    const { pending } = after.volatile;
    for (const effect of effects) {
      if (effect.kind !== "answer_recruit" || !effect.result.ok || pending === null) continue;
      this.sent.add(responseKey(pending.term, pending.attempt.nonce, effect.result.answer));
    }
    if (event.kind !== "recruit_result" || event.result.ok !== true) return;
    const { answer } = event.result;
    const key = responseKey(event.request.term, event.request.attempt.nonce, answer);
    this.received.push({ by: who, from: `${event.peer}/${answer.incarnation}`, key });
  }

  /**
   * Contradictions between the nodes. `complete` lists the nodes whose recordings have no gaps, so that anything absent
   * from them did not happen.
   */
  problems(complete: ReadonlySet<string>): string[] {
    return [...this.leaders(), ...this.histories(), ...this.systemMismatches(), ...this.unsentResponses(complete)];
  }

  get summary(): string {
    const terms = [...this.established.keys()].sort((a, b) => (a < b ? -1 : 1));
    const lines = terms.flatMap((term) => this.established.get(term) ?? []);
    return lines
      .map((e) => `term ${e.term}: ${e.node.split("/")[0]} led, decided up to ${formatPosition(e.decided)}`)
      .join("\n");
  }

  /** I3: a term has one leader. */
  private leaders(): string[] {
    const twice = (observed: ReadonlyMap<Term, Iterable<string>>, what: string) =>
      [...observed].flatMap(([term, who]) => {
        const nodes = [...who];
        return nodes.length > 1 ? [`I3: ${nodes.join(" and ")} ${what} term ${term}`] : [];
      });
    const led = new Map([...this.established].map(([term, observed]) => [term, observed.map((e) => e.node)]));
    return [...twice(this.began, "started a promotion in"), ...twice(led, "were established in")];
  }

  /** I1 and I2: every leader's history contains the WAL decided in earlier terms, unless an operator discarded it. */
  private histories(): string[] {
    const all = [...this.established.values()].flat();
    const isReplaced = ({ term }: Established, history: History) =>
      [history, ...history.ancestors].some(({ timeline }) => timeline > term && this.strandingTerms.has(timeline)) ||
      history.ancestors.some(({ timeline }) => timeline > term && this.restoreTerms.has(timeline));
    return all.flatMap((later) =>
      all
        .filter((earlier) => earlier.term < later.term && !contains(later.history, earlier.decided))
        .filter((earlier) => !isReplaced(earlier, later.history))
        .map(
          (earlier) =>
            `I1: ${later.node} was established in term ${later.term} without ${formatPosition(earlier.decided)}, ` +
            `which a quorum flushed in term ${earlier.term}`,
        ),
    );
  }

  private systemMismatches(): string[] {
    const observed = new Set(this.systems.values());
    if (observed.size <= 1) return [];
    return [
      "system_mismatch: the nodes have different system identifiers: " +
        `${[...this.systems].map(([n, s]) => `${n} ${s}`).join(", ")}`,
    ];
  }

  private unsentResponses(complete: ReadonlySet<string>): string[] {
    return this.received
      .filter(({ from, key }) => complete.has(from) && !this.sent.has(key))
      .map(({ by, from, key }) => `I5: ${by} received a response that ${from} never sent: ${key}`);
  }
}

function responseKey(term: Term, nonce: string, answer: RecruitReply): string {
  const { incarnation, position, voter } = answer;
  return `term ${term} to ${nonce}: ${incarnation} at ${formatPosition(position)}${voter ? "" : ", no voter"}`;
}
