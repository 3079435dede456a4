import { receivedCode } from "../../../src/core/messages/status_codes.js";
import { sortsDifferently } from "../../../src/core/messages/takeover.js";
import { takeoverOf } from "../../../src/core/view/takeover.js";
import type { Machine } from "./machine.js";
import { Rng } from "./prng.js";
import type { World } from "./world.js";

const UNFIT_CODES = ["collation_mismatch", "library_missing", "logical_slot_not_synchronized"];
const SUBJECT = "x";
/** How often the operator reads the status, in failure detection timeouts. */
const OPERATOR_DETECTS = 4;

/** The takeover checks of the hosts, and an operator who ends an outage by accepting another sort order. */
export class Assessments {
  /** From the first fault on, so that the other seeds' runs are unchanged. */
  isActive = false;
  private readonly codes = new Map<Machine, readonly string[]>();
  /** The start of each sidecar that has received the operator's consent. */
  private readonly consented = new Map<Machine, number>();
  private readonly rng: Rng;

  constructor(private readonly world: World) {
    this.rng = new Rng(world.config.seed, "assessments");
  }

  /** The risk outlasts other faults, so that elections meet it. */
  makeUnfit(machine: Machine, forUs: number): void {
    if (!this.isActive) {
      this.isActive = true;
      for (const each of this.world.machines) this.report(each);
      this.watch();
    }
    // In half of the cases all standbys are affected, as late in an upgrade of the operating system.
    const standbys = this.world.machines.filter(({ loop }) => loop?.state.volatile.leading == null);
    for (const each of this.rng.below(2) === 0 ? standbys : [machine]) {
      this.set(each, UNFIT_CODES.slice(forUs % UNFIT_CODES.length));
      this.world.after(4 * forUs, () => this.set(each, []));
    }
  }

  repair(): void {
    for (const machine of this.codes.keys()) this.set(machine, []);
  }

  /** A new sidecar needs some time for its first check. */
  started(machine: Machine): void {
    if (!this.isActive) return;
    const { boot } = machine;
    this.world.after(this.rng.below(this.world.detectMs * 200), () => machine.boot === boot && this.report(machine));
  }

  /** I24, for a coordinator that has just sent `Promote`. */
  checkCandidate(coordinator: Machine, candidate: string): void {
    const state = coordinator.loop?.state;
    if (state === undefined || !sortsDifferently(takeoverOf(state, candidate))) return;
    const isRequested = this.consented.get(coordinator) === coordinator.boot && state.volatile.leaderTransfer !== null;
    if (isRequested) this.world.mark("chosen_with_consent");
    else if (state.volatile.restore === null)
      this.world.violate("I24", `${coordinator.id} promotes ${candidate}, which sorts differently, without consent`);
  }

  private set(machine: Machine, codes: readonly string[]): void {
    this.codes.set(machine, codes);
    this.report(machine);
  }

  private report(machine: Machine): void {
    if (machine.loop === null || machine.witness) return;
    machine.whenAwake(() => {
      const codes = this.codes.get(machine) ?? [];
      const findings = codes.map((code) => ({
        code: receivedCode(code),
        subject: SUBJECT,
        text: code,
        next: "repair it",
      }));
      const assessment = {
        findings,
        collations: codes.includes("collation_mismatch") ? [] : [SUBJECT],
        isComplete: true,
      };
      machine.deliver({ kind: "postgres", report: { kind: "takeover_assessed", assessment } });
    });
  }

  private watch(): void {
    const { world } = this;
    const blocked = world.machines.filter(({ loop }) => loop?.state.volatile.blocked?.code === "collation_differs");
    if (blocked.length > 0) {
      const machine = this.rng.pick(blocked);
      this.consented.set(machine, machine.boot);
      world.adminRequests.failover(machine, { acceptsUnfit: true });
    }
    world.after(OPERATOR_DETECTS * world.detectMs * 1000, () => this.watch());
  }
}
