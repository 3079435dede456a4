/**
 * Runs the decision of a major upgrade under crashes and lost, repeated and reordered messages, and checks
 * design/invariants.md#i22. Every core is stopped meanwhile, so this needs no simulated PostgreSQL.
 */
import {
  NO_UPGRADE_VOTE,
  nextUpgradeVote,
  type UpgradeEvent,
  type UpgradeOutcome,
  type UpgradeVote,
} from "../../../src/core/operations/upgrade_decision.js";
import {
  type AgreementPorts,
  announce,
  proposeCommit,
  settle,
} from "../../../src/sidecar/event_loop/upgrade_agreement.js";
import { Rng } from "../world/prng.js";

export type Rule = typeof nextUpgradeVote;

interface SimulatedNode {
  readonly id: string;
  readonly mayPropose: boolean;
  /** On disk. */
  vote: UpgradeVote;
  isUp: boolean;
  isBusy: boolean;
  /** A crash ends whatever the node was doing. */
  boot: number;
}

const CHAOS_STEPS = 150;

export class UpgradeWorld {
  violation: string | null = null;
  private readonly rng: Rng;
  private readonly nodes: readonly SimulatedNode[];
  private readonly members: readonly string[];
  /** Messages and disk writes in progress, which complete in any order. */
  private readonly pending: (() => void)[] = [];
  private lossPerMillion = 0;

  constructor(
    seed: number,
    private readonly rule: Rule = nextUpgradeVote,
  ) {
    this.rng = new Rng(seed, "upgrade");
    const members = this.rng.between(1, 5);
    const witnesses = members > 2 ? this.rng.below(2) : 0;
    this.nodes = Array.from({ length: members + this.rng.below(2) }, (_, index) => {
      const mayPropose = index < members - witnesses;
      return { id: `n${index + 1}`, mayPropose, vote: NO_UPGRADE_VOTE, isUp: true, isBusy: false, boot: 0 };
    });
    this.members = this.nodes.slice(0, members).map(({ id }) => id);
  }

  async run(): Promise<UpgradeOutcome | null> {
    const { rng, nodes, members } = this;
    const coordinator = this.node("n1");
    this.begin(coordinator, (ports) => this.coordinate(coordinator, ports));
    // The faults begin anywhere between the first request and the announcement.
    for (let calm = rng.below(4 * nodes.length + 4); calm > 0; calm--) await this.completeOne();
    this.lossPerMillion = rng.pick([0, 100_000, 400_000]);
    for (let step = rng.below(CHAOS_STEPS); step > 0; step--) {
      const node = rng.pick(nodes);
      if (rng.chance(30_000)) this.crash(node);
      else if (rng.chance(200_000)) this.suspect(node);
      else await this.completeOne();
    }
    this.lossPerMillion = 0;
    const lost = members.slice(0, Math.floor((members.length - 1) / 2)).map((id) => this.node(id));
    for (const node of lost) this.crash(node);
    await this.requireOutcome(nodes.filter((node) => !lost.includes(node)));
    await this.requireOutcome(lost);
    return coordinator.vote.outcome;
  }

  /** A majority must decide without the coordinator, and a node that returns must follow. */
  private async requireOutcome(nodes: readonly SimulatedNode[]): Promise<void> {
    for (const node of [...nodes, ...nodes, ...nodes]) {
      this.suspect(node);
      while (this.pending.length > 0) await this.completeOne();
    }
    for (const { id, vote } of nodes) if (vote.outcome === null) this.violation ??= `${id} stays stopped`;
  }

  private async coordinate(self: SimulatedNode, ports: AgreementPorts): Promise<void> {
    const votes = await Promise.all(this.nodes.map((node) => this.call(self, node, { kind: "staged" })));
    await (votes.every((vote) => vote?.staged) ? proposeCommit(ports) : announce(ports, "abort"));
  }

  /** Starts the node if it is down. Its timeout may also expire while the coordinator is alive. */
  private suspect(node: SimulatedNode): void {
    node.isUp = true;
    if (!node.isBusy) this.begin(node, (ports) => settle(ports, node.mayPropose));
  }

  private crash(node: SimulatedNode): void {
    Object.assign(node, { isUp: false, isBusy: false, boot: node.boot + 1 });
  }

  private begin(self: SimulatedNode, work: (ports: AgreementPorts) => Promise<void>): void {
    const { boot } = self;
    self.isBusy = true;
    void work({
      self: self.id,
      members: this.members,
      nodes: this.nodes.map(({ id }) => id),
      apply: (event) =>
        new Promise((resolve) => this.pending.push(() => self.boot === boot && resolve(this.persist(self, event)))),
      send: (id, message) => this.call(self, this.node(id), message),
      read: (id) => this.call(self, this.node(id), null),
    }).then(() => {
      self.isBusy = false;
    });
  }

  private call(from: SimulatedNode, to: SimulatedNode, event: UpgradeEvent | null): Promise<UpgradeVote | null> {
    const { boot } = from;
    const isLost = () => this.rng.chance(this.lossPerMillion);
    return new Promise((resolve) => {
      const deliver = () => {
        const vote = !to.isUp || isLost() ? null : event === null ? to.vote : this.persist(to, event);
        this.pending.push(() => from.boot === boot && resolve(isLost() ? null : vote));
      };
      this.pending.push(...(isLost() ? [deliver, deliver] : [deliver]));
    });
  }

  private persist(node: SimulatedNode, event: UpgradeEvent): UpgradeVote {
    node.vote = this.rule(node.vote, event);
    const votes = this.nodes.map(({ vote }) => vote);
    if (votes.some(({ outcome }) => outcome === "commit") && !votes.every((v) => v.staged && v.outcome !== "abort"))
      this.violation ??= `the nodes would start different versions: ${JSON.stringify(votes)}`;
    return node.vote;
  }

  private async completeOne(): Promise<void> {
    if (this.pending.length === 0) return;
    this.pending.splice(this.rng.below(this.pending.length), 1)[0]?.();
    await new Promise(setImmediate);
  }

  private node(id: string): SimulatedNode {
    const node = this.nodes.find((each) => each.id === id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }
}
