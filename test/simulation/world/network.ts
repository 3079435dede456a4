import type { Machine } from "./machine.js";
import type { Rng } from "./prng.js";
import type { World } from "./world.js";

export type Traffic = "wal" | "sidecars";

/** Linux's first retransmission timeouts, for data and for a connection attempt. */
const RETRANSMIT_US = 200_000;
export const RETRANSMIT_SYN_US = 1_000_000;
/** A replication connection is abandoned before a longer pause ends. */
const RETRANSMIT_MAX_US = 3_200_000;

/**
 * Directed links between machines. A message on a cut link is lost. WAL and statuses use connections, so they wait for
 * the link to recover, as with TCP.
 */
export class Network {
  private readonly rng: Rng;
  /** Number of active cuts on each link, per kind of traffic. */
  private readonly cuts: Record<Traffic, number[]>;
  private readonly cloggedUntil: number[];
  private readonly waiting: Record<Traffic, (() => void)[][]>;
  private readonly nodes: number;
  /** True in the last phase of a run, when no message is lost. */
  faultsDisabled = false;
  /** Whether a connection recovers only with its next retransmission, and not together with its link. */
  hasBackoff = false;
  private dnsDownFromUs = Number.POSITIVE_INFINITY;
  private dnsDownUntilUs = 0;

  constructor(private readonly world: World) {
    this.nodes = world.config.nodes;
    this.rng = world.rng("network");
    const links = this.nodes * this.nodes;
    this.cuts = { wal: new Array<number>(links).fill(0), sidecars: new Array<number>(links).fill(0) };
    this.cloggedUntil = new Array<number>(links).fill(0);
    this.waiting = {
      wal: Array.from({ length: links }, () => []),
      sidecars: Array.from({ length: links }, () => []),
    };
  }

  passes(from: number, to: number, traffic: Traffic): boolean {
    return (this.cuts[traffic][from * this.nodes + to] ?? 0) === 0;
  }

  bothWays(a: number, b: number, traffic: Traffic): boolean {
    return this.passes(a, b, traffic) && this.passes(b, a, traffic);
  }

  failDns(forUs: number): void {
    const { nowUs } = this.world;
    if (nowUs >= this.dnsDownUntilUs) this.dnsDownFromUs = nowUs;
    this.dnsDownUntilUs = Math.max(this.dnsDownUntilUs, nowUs + forUs);
  }

  /** Whether a sidecar can resolve the others. One that started before the DNS outage has cached their addresses. */
  resolves(sidecarStartedUs: number): boolean {
    const { nowUs } = this.world;
    return this.faultsDisabled || nowUs >= this.dnsDownUntilUs || sidecarStartedUs < this.dnsDownFromUs;
  }

  /** The latency of a message sent now. A clogged link delays it until the link clears. */
  latencyUs(from: number, to: number): number {
    const { latencyUs, spikes, spikeUs } = this.world.config;
    let us = this.rng.between(latencyUs[0], latencyUs[1]);
    if (!this.faultsDisabled && this.rng.chance(spikes)) us += this.rng.below(spikeUs);
    const clogged = (this.cloggedUntil[from * this.nodes + to] ?? 0) - this.world.nowUs;
    return clogged > 0 ? clogged + us : us;
  }

  loses(): boolean {
    return !this.faultsDisabled && this.rng.chance(this.world.config.loss);
  }

  duplicates(): boolean {
    return !this.faultsDisabled && this.rng.chance(this.world.config.duplicates);
  }

  duplicateDelayUs(): number {
    return this.rng.below(this.world.config.duplicateWithinUs);
  }

  coin(): boolean {
    return this.rng.below(2) === 0;
  }

  /** Runs immediately, or when the link recovers. */
  whenPassing(from: number, to: number, traffic: Traffic, run: () => void): void {
    if (this.passes(from, to, traffic)) run();
    else this.waiting[traffic][from * this.nodes + to]?.push(run);
  }

  /** Like `whenPassing`, for a packet that TCP retransmits with exponential backoff. */
  whenTransmitted(from: number, to: number, traffic: Traffic, run: () => void, pauseUs = RETRANSMIT_US): void {
    if (!this.hasBackoff || this.passes(from, to, traffic)) return this.whenPassing(from, to, traffic, run);
    const nextUs = Math.min(2 * pauseUs, RETRANSMIT_MAX_US);
    this.world.after(pauseUs, () => this.whenTransmitted(from, to, traffic, run, nextUs));
  }

  /** Makes one connection attempt, and calls `answered` if the other machine's kernel responds. */
  connect(from: Machine, to: Machine, traffic: Traffic, answered: () => void): void {
    if (!to.powered || this.world.nowUs < to.frozenUntilUs || !this.bothWays(from.index, to.index, traffic)) return;
    this.world.after(this.latencyUs(from.index, to.index) + this.latencyUs(to.index, from.index), answered);
  }

  cut(what: "all" | Traffic, from: number, to: number, by: 1 | -1): void {
    const kinds: Traffic[] = what === "all" ? ["wal", "sidecars"] : [what];
    for (let i = 0; i < this.nodes; i++) {
      for (let j = 0; j < this.nodes; j++) {
        if (i === j || (from & (1 << i)) === 0 || (to & (1 << j)) === 0) continue;
        for (const kind of kinds) this.change(kind, i, j, by);
      }
    }
  }

  private change(kind: Traffic, from: number, to: number, by: 1 | -1): void {
    const link = from * this.nodes + to;
    const cuts = this.cuts[kind];
    cuts[link] = Math.max(0, (cuts[link] ?? 0) + by);
    if (cuts[link] === 0) this.release(kind, link);
  }

  clog(from: number, to: number, forUs: number): void {
    for (let i = 0; i < this.nodes; i++)
      for (let j = 0; j < this.nodes; j++)
        if ((from & (1 << i)) !== 0 && (to & (1 << j)) !== 0)
          this.cloggedUntil[i * this.nodes + j] = this.world.nowUs + forUs;
  }

  /** Restores all links among the nodes in `mask`, and cuts all other links. */
  partition(mask: number): void {
    this.faultsDisabled = true;
    for (let i = 0; i < this.nodes; i++) {
      for (let j = 0; j < this.nodes; j++) {
        const link = i * this.nodes + j;
        const inside = (mask & (1 << i)) !== 0 && (mask & (1 << j)) !== 0;
        this.cloggedUntil[link] = 0;
        for (const kind of ["wal", "sidecars"] as const) {
          this.cuts[kind][link] = inside ? 0 : 1;
          if (inside) this.release(kind, link);
        }
      }
    }
  }

  private release(kind: Traffic, link: number): void {
    const runs = this.waiting[kind][link];
    if (runs === undefined || runs.length === 0) return;
    this.waiting[kind][link] = [];
    for (const run of runs) run();
  }
}
