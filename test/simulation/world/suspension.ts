import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";

/** During the faults, a proxy reports a successor after one in this many suspensions, whether or not there is one. */
const HINT_ODDS = 3;

/** The processes of a primary under SIGSTOP. Unlike a freeze, this has no duration: the watchdog ends it. */
export class Suspension {
  isActive = false;
  count = 0;
  private hasTermEnded = false;
  private waiting: (() => void)[] = [];
  private readonly rng: Rng;

  constructor(private readonly postgres: Postgres) {
    this.rng = postgres.machine.world.rng(`suspension ${postgres.machine.index}`);
  }

  begin(): void {
    if (this.isActive) return;
    const { machine, poller, probes } = this.postgres;
    const { world } = machine;
    this.isActive = true;
    this.count++;
    world.log(`${machine.id} postgres is suspended`);
    poller.frozen();
    probes.faultStarted();
    if (world.network.faultsDisabled || this.rng.below(HINT_ODDS) !== 0) return;
    world.after(this.rng.below(world.detectMs * 4000), () =>
      machine.whenAwake(() => {
        world.mark(this.isActive ? "successor_reported" : "successor_reported_late");
        machine.deliver({ kind: "successor_reported", by: "a proxy" });
      }),
    );
  }

  termEnded(): void {
    this.hasTermEnded = this.isActive;
  }

  resume(): void {
    if (!this.isActive) return;
    const { postgres } = this;
    const { world, id } = postgres.machine;
    if (this.hasTermEnded) world.violate("I8", `${id} resumed a primary after its term had ended`);
    world.log(`${id} postgres is resumed`);
    world.mark("primary_resumed");
    this.end();
    // The grace after a freeze does not apply.
    postgres.thawedUs = Number.NEGATIVE_INFINITY;
    world.staleReads.check(postgres);
  }

  /** Also called when the processes are killed. */
  end(): void {
    this.isActive = false;
    this.hasTermEnded = false;
    for (const run of this.waiting.splice(0)) this.postgres.machine.world.after(0, run);
  }

  /** Runs once the suspended server has been resumed or killed. */
  afterwards(run: () => void): void {
    this.waiting.push(run);
  }
}
