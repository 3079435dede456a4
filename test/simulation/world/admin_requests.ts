import type { AdoptResult, HandoverRequest, RestartResult } from "../../../src/core/messages/admin_requests.js";
import type { Event } from "../../../src/core/messages/events.js";
import { type Action, LEADER } from "../schedule/action.js";
import type { SimConfig } from "../schedule/config.js";
import type { Machine } from "./machine.js";
import { Rng } from "./prng.js";
import type { World } from "./world.js";

const REQUEST_KINDS = [
  "switchover",
  "switchover",
  "failover",
  "pause",
  "resume",
] as const satisfies readonly AdminRequest["what"][];
const REQUESTS_MAX = 6;
type AdminRequest = Extract<Action, { readonly kind: "admin_request" }>;

/** Generates PostgreSQL restarts for a quarter of the seeds, from a separate generator. */
export function drawRestarts({ seed, chaosUs, nodes, detectMs }: SimConfig): AdminRequest[] {
  const rng = new Rng(seed, "restarts");
  if (rng.below(4) !== 0) return [];
  const lowering = new Rng(seed, "lowering");
  const restarts = Array.from({ length: rng.between(1, REQUESTS_MAX) }, () => ({
    at: rng.below(chaosUs),
    kind: "admin_request" as const,
    what: "restart" as const,
    node: rng.below(3) === 0 ? LEADER : rng.below(nodes),
    deadlineMs: rng.below(8 * detectMs),
    force: rng.below(4) === 0,
  }));
  return restarts.map((restart) => (lowering.below(3) === 0 ? { ...restart, node: LEADER, lowers: true } : restart));
}

/**
 * Generates administrative requests for a third of the seeds. A separate generator keeps the other seeds' runs
 * unchanged.
 */
export function drawAdminRequests({ seed, chaosUs, nodes, detectMs }: SimConfig): AdminRequest[] {
  const rng = new Rng(seed, "orders");
  if (rng.below(3) !== 0) return [];
  return Array.from({ length: rng.between(1, REQUESTS_MAX) }, () => {
    const what = rng.pick(REQUEST_KINDS);
    const anyone = what !== "switchover" || rng.below(8) === 0;
    return {
      at: rng.below(chaosUs),
      kind: "admin_request" as const,
      what,
      node: anyone ? rng.below(nodes) : LEADER,
      ...(rng.below(2) === 0 ? {} : { target: rng.below(nodes) }),
      deadlineMs: rng.below(4 * detectMs),
    };
  });
}

/** Operators who request a leader change, pause or restart. Each request gets one response, and *done* is verified. */
export class AdminRequests {
  private readonly pending = new Map<string, AdminRequest>();
  /** The PostgreSQL process that each restart must replace. */
  private readonly epochsAtRequest = new Map<string, number>();
  private sentCount = 0;
  private paused = false;

  constructor(private readonly world: World) {}

  send(machine: Machine, adminRequest: AdminRequest, options: Partial<HandoverRequest> = {}): void {
    const { world } = this;
    this.sentCount++;
    const call = `request ${this.sentCount}`;
    this.pending.set(call, adminRequest);
    if (adminRequest.what === "pause") this.paused = true;
    world.mark(`admin_request_of ${adminRequest.what}`);
    const to = adminRequest.target === undefined ? null : world.machine(adminRequest.target).id;
    const request = { to, deadlineMs: adminRequest.deadlineMs, cause: call, ...options };
    const { what } = adminRequest;
    const { deadlineMs, force = false } = adminRequest;
    const event: Event =
      what === "restart"
        ? { kind: "restart", call, request: { force, pendingOnly: false, deadlineMs, cause: call } }
        : what === "pause" || what === "resume"
          ? { kind: "set_pause", call, paused: what === "pause" }
          : { kind: what, call, request };
    const { boot } = machine;
    machine.whenAwake(() => {
      if (machine.boot !== boot) return;
      world.log(`${machine.id} receives a request for ${what}${to === null ? "" : ` to ${to}`} (${call})`);
      this.epochsAtRequest.set(call, machine.postgres.epoch);
      if (adminRequest.lowers === true) {
        const pending = [{ name: "max_connections", from: "200", to: "60" }];
        const settings = { postmasterPid: machine.postgres.epoch, pending, held: [] };
        machine.deliver({ kind: "postgres", report: { kind: "settings_observed", settings } });
      }
      machine.deliver(event);
    });
  }

  /** Requests a failover that force-removes nodes, confirms a region or accepts another sort order. */
  failover(machine: Machine, options: Pick<HandoverRequest, "giveUp" | "confirmRegion" | "acceptsUnfit">): void {
    const deadlineMs = 6 * this.world.detectMs;
    this.send(machine, { at: 0, kind: "admin_request", what: "failover", node: machine.index, deadlineMs }, options);
  }

  /** Requests the adoption of this machine's PostgreSQL and its standbys. */
  adopt(machine: Machine): void {
    this.sentCount++;
    const call = `request ${this.sentCount}`;
    const { detectMs } = this.world.config;
    this.pending.set(call, {
      at: 0,
      kind: "admin_request",
      what: "failover",
      node: machine.index,
      deadlineMs: detectMs,
    });
    const accepted = { dryRun: false, emptyUnlogged: true, waitForClones: true };
    const { boot } = machine;
    machine.whenAwake(() => {
      if (machine.boot !== boot) return;
      this.world.log(`${machine.id} receives a request for adoption (${call})`);
      machine.deliver({ kind: "adopt", call, request: { ...accepted, deadlineMs: 4 * detectMs, cause: call } });
    });
  }

  restarted(machine: Machine, call: string, result: RestartResult): void {
    const { world } = this;
    world.mark(`restart ${result.kind}`);
    world.log(`${machine.id} responds to ${call}: ${result.kind}`);
    if (!this.pending.delete(call)) return world.violate("ledger", `${call} received two responses, or was never sent`);
    if (result.kind === "refused") world.mark(`restart_refused ${result.refusal.code}`);
    if (result.kind !== "done") return;
    if (result.handedOver) world.mark("restarted_a_leader");
    if (this.epochsAtRequest.get(call) === machine.postgres.epoch)
      world.violate("ledger", `${call}: PostgreSQL on ${machine.id} was not restarted`);
  }

  answered(machine: Machine, call: string, result: AdoptResult): void {
    const { world } = this;
    const adminRequest = this.pending.get(call);
    world.mark(`admin_request ${result.kind}`);
    const refusalCode = result.kind === "refused" ? `: ${result.refusal.code}` : "";
    world.log(`${machine.id} responds to ${call}: ${result.kind}${refusalCode}`);
    if (adminRequest === undefined) return world.violate("ledger", `${call} received two responses, or was never sent`);
    this.pending.delete(call);
    if (result.kind === "refused") world.mark(`admin_request_refused ${result.refusal.code}`);
    if (result.kind !== "done" && result.kind !== "failed") return;
    const { kind, leader, term } = result;
    const isRequestedLeader = adminRequest.target === undefined || world.machine(adminRequest.target).id === leader;
    if (kind === "done" && !isRequestedLeader)
      world.violate("ledger", `${call}: ${leader} is not the requested leader`);
    const { boot } = machine;
    // Check after this event. The checker would miss a leader that crashes between two of the event's effects.
    world.after(0, () => {
      if (machine.id === leader && machine.boot !== boot) return;
      // After a fork, the reported leader may be on the other side.
      const { established } = world.checkerOf(world.machineById(leader) ?? machine);
      if (established.get(term)?.machine.id !== leader)
        world.violate("ledger", `${call}: ${leader} never led term ${term}`);
    });
  }

  /** Resumes elections on every running machine after the fault phase. The change propagates to the others. */
  resume(): void {
    const { world } = this;
    const again = () => {
      if (!this.paused) return;
      for (const machine of world.machines)
        if (machine.loop?.state.durable.pause.paused === true)
          machine.whenAwake(() => machine.deliver({ kind: "set_pause", call: "resume", paused: false }));
      world.after(world.config.detectMs * 1000, again);
    };
    again();
  }

  stopResuming(): void {
    this.paused = false;
  }
}
