import type { Durable } from "../../../src/core/state/durable.js";
import type { CallKind } from "../../unit/sidecar/event_loop/call_kinds.js";
import type { CallRequest, CallResult } from "../world/calls.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";

/** Checks I5: a promise never decreases, survives any crash, and is on disk before any message that depends on it. */
export class Promises {
  /** The highest promise that each machine has sent to another node in its current incarnation. */
  private readonly announced: { incarnation: string; term: bigint; attempts: Map<bigint, string> }[] = [];

  constructor(private readonly world: World) {}

  started(machine: Machine): void {
    const announced = this.announcedBy(machine);
    const { promise } = machine.durable();
    if (promise.term < announced.term)
      this.world.violate(
        "I5",
        `${machine.id} started with promise ${promise.term} after sending promise ${announced.term}`,
      );
  }

  persisted(machine: Machine, durable: Durable): void {
    const before = machine.disk;
    if (before !== null && durable.incarnation === before.incarnation && durable.promise.term < before.promise.term)
      this.world.violate("I5", `${machine.id} overwrote promise ${before.promise.term} with ${durable.promise.term}`);
  }

  /** A promise must be on disk before a response contains it. */
  responded(machine: Machine, kind: CallKind, call: string, result: CallResult): void {
    if (!result.ok) return;
    const disk = machine.disk?.promise;
    const promised = machine.durable().promise;
    if (disk === undefined || disk.term < promised.term)
      this.world.violate(
        "I5",
        `${machine.id} responded to ${kind} ${call} with promise ${promised.term}, but has ${disk?.term} on disk`,
      );
    const announced = this.announcedBy(machine);
    if (promised.term > announced.term) announced.term = promised.term;
    if (kind !== "recruit" || promised.attempt === null) return;
    const before = announced.attempts.get(promised.term);
    if (before !== undefined && before !== promised.attempt.nonce)
      this.world.violate("I5", `${machine.id} promised term ${promised.term} to two attempts`);
    announced.attempts.set(promised.term, promised.attempt.nonce);
  }

  /** Called after a snapshot restore, which loses promises through no fault of the core. */
  resetAfterRevert(machine: Machine): void {
    this.announced.splice(machine.index, 1, { incarnation: "", term: 0n, attempts: new Map() });
  }

  private announcedBy(machine: Machine) {
    const { incarnation } = machine.durable();
    let announced = this.announced[machine.index];
    if (announced?.incarnation !== incarnation) {
      announced = { incarnation, term: 0n, attempts: new Map() };
      this.announced[machine.index] = announced;
    }
    return announced;
  }

  sent(machine: Machine, kind: CallKind, request: CallRequest): void {
    const disk = machine.disk?.promise.term ?? 0n;
    if (disk < machine.durable().promise.term)
      this.world.violate("I5", `${machine.id} sent ${kind} ${request.term} before persisting its own promise`);
  }
}
