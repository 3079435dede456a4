import type { Durable } from "../../../src/core/state/durable.js";
import type { CallKind } from "../../runtime/call_kinds.js";
import type { CallRequest, CallResult } from "../world/calls.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";

/** Checks I5: a promise never decreases, survives any crash, and is on disk before any message that depends on it. */
export class Promises {
  /** The highest promise that each machine has sent to another node in its current incarnation. */
  private readonly told: { incarnation: string; term: bigint; attempts: Map<bigint, string> }[] = [];

  constructor(private readonly world: World) {}

  started(machine: Machine): void {
    const told = this.toldBy(machine);
    const { promise } = machine.durable();
    if (promise.term < told.term)
      this.world.violate("I5", `${machine.id} started with promise ${promise.term} after sending promise ${told.term}`);
  }

  persisted(machine: Machine, durable: Durable): void {
    const before = machine.disk;
    if (before !== null && durable.incarnation === before.incarnation && durable.promise.term < before.promise.term)
      this.world.violate("I5", `${machine.id} overwrote promise ${before.promise.term} with ${durable.promise.term}`);
  }

  /** A promise must be on disk before a response contains it. */
  answered(machine: Machine, kind: CallKind, call: string, result: CallResult): void {
    if (!result.ok) return;
    const disk = machine.disk?.promise;
    const own = machine.durable().promise;
    if (disk === undefined || disk.term < own.term)
      this.world.violate(
        "I5",
        `${machine.id} responded to ${kind} ${call} with promise ${own.term}, but has ${disk?.term} on disk`,
      );
    const told = this.toldBy(machine);
    if (own.term > told.term) told.term = own.term;
    if (kind !== "recruit" || own.attempt === null) return;
    const before = told.attempts.get(own.term);
    if (before !== undefined && before !== own.attempt.nonce)
      this.world.violate("I5", `${machine.id} promised term ${own.term} to two attempts`);
    told.attempts.set(own.term, own.attempt.nonce);
  }

  /** Called after a snapshot restore, which loses promises through no fault of the core. */
  forgetWord(machine: Machine): void {
    this.told.splice(machine.index, 1, { incarnation: "", term: 0n, attempts: new Map() });
  }

  private toldBy(machine: Machine) {
    const { incarnation } = machine.durable();
    let told = this.told[machine.index];
    if (told?.incarnation !== incarnation) {
      told = { incarnation, term: 0n, attempts: new Map() };
      this.told[machine.index] = told;
    }
    return told;
  }

  sent(machine: Machine, kind: CallKind, request: CallRequest): void {
    const disk = machine.disk?.promise.term ?? 0n;
    if (disk < machine.durable().promise.term)
      this.world.violate("I5", `${machine.id} sent ${kind} ${request.term} before persisting its own promise`);
  }
}
