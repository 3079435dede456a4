/**
 * Simulates the adoption of an existing primary and its standbys
 * (design/bootstrap.md#bootstrap-from-existing-data). n1 runs the primary, which accepts writes until its
 * sidecar takes over.
 */

import type { UnmanagedPostgres } from "../../../src/core/messages/unmanaged.js";
import { buildInitialRuleset } from "../../../src/core/proposal/decide.js";
import { hasQuorum } from "../checks/oracle.js";
import type { Machine } from "./machine.js";
import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import { Branch, lsnOf, positionOf, rulesetsOf } from "./wal.js";
import type { World } from "./world.js";

/** How often a sidecar polls an unmanaged server. The shorter interval applies during an adoption. */
const POLL_US = 1_000_000;
const ADOPTION_POLL_US = 50_000;
const WRITE_US = 40_000;

export function startUnmanagedCluster(world: World): void {
  const rng = world.rng("before");
  const branch = new Branch(1n, null, 0, "before");
  for (let left = rng.between(2, 8); left > 0; left--) branch.append(8 * rng.between(1, 6), 0, null);
  const dataNodes = world.machines.slice(0, world.config.founders).filter(({ witness }) => !witness);
  const [primary, ...others] = dataNodes;
  if (primary === undefined) return;
  const holders = [primary, ...others.filter(() => rng.below(4) !== 0)];
  for (const machine of holders) {
    const count = machine === primary ? branch.records.length : rng.between(1, branch.records.length);
    machine.postgres.restore({ branch, count });
    machine.postgres.unmanagedRole = machine === primary ? "primary" : "standby";
    poll(machine);
  }
  world.checker.acknowledgedBeforeAdoption({ branch, count: branch.records.length });
  write(world, primary, others, rng);
  requestAdoption(world, primary, world.rng("adoptions"));
}

/** The unmanaged primary acknowledges commits immediately, and its standbys replicate asynchronously. */
function write(world: World, primary: Machine, others: readonly Machine[], rng: Rng): void {
  const { postgres, powered } = primary;
  if (postgres.unmanagedRole === null || postgres.flushed === null) return;
  if (powered && rng.below(2) === 0) {
    const tip = postgres.flushed.branch.append(8, 0, null);
    postgres.restore(tip);
    world.checker.acknowledgedBeforeAdoption(tip);
  }
  for (const other of others)
    if (other.postgres.unmanagedRole !== null && other.powered && rng.below(2) === 0)
      other.postgres.restore(postgres.flushed);
  world.after(WRITE_US, () => write(world, primary, others, rng));
}

/** Whether the initial ruleset has a quorum with n1 as its leader. */
export function mayPrimaryLead({ initial }: World): boolean {
  const ruleset = buildInitialRuleset(initial);
  const primary = ruleset.members.find(({ id }) => id === "n1");
  return primary?.eligible === true && hasQuorum(ruleset, primary, () => true);
}

/** An adoption that cannot succeed must be refused before it stops any server. */
export function assertNotAdopted(world: World): void {
  if (world.marks.has("taken_over")) world.violate("I9", "a server was taken over although the primary may not lead");
}

/** The operator repeats the request until some WAL contains a ruleset. */
function requestAdoption(world: World, primary: Machine, rng: Rng): void {
  if (world.machines.some(({ postgres }) => rulesetsOf(postgres.flushed).length > 0)) return world.mark("adopted");
  if (primary.loop !== null) world.adminRequests.adopt(primary);
  world.after(rng.between(1, 4_000) * world.config.detectMs, () => requestAdoption(world, primary, rng));
}

function poll(machine: Machine): void {
  const { world, postgres, loop } = machine;
  if (postgres.unmanagedRole === null) return;
  if (loop !== null)
    machine.whenAwake(() => {
      if (machine.loop === loop && postgres.unmanagedRole !== null)
        machine.deliver({ kind: "postgres", report: { kind: "unmanaged_observed", unmanaged: inspect(postgres) } });
    });
  const soon = loop?.state.durable.adopting != null;
  world.after(soon ? ADOPTION_POLL_US : POLL_US, () => poll(machine));
}

/** The unmanaged server that a starting sidecar reports, unless the state file records its takeover. */
export function unmanagedOn({ postgres, disk }: Machine): { readonly unmanaged?: UnmanagedPostgres } {
  return postgres.unmanagedRole === null || disk?.hadData === true ? {} : { unmanaged: inspect(postgres) };
}

function inspect({ unmanagedRole, machine, flushed, system }: Postgres): UnmanagedPostgres {
  const position = positionOf(flushed);
  const to = BigInt(flushed === null ? 0 : lsnOf(flushed));
  // A sidecar keeps the same sample for a long time, so that the primary compares it only once.
  const sample = { timeline: position.timeline, from: 0n, to, digest: `${machine.id}.${machine.boot}` };
  const isPrimary = unmanagedRole === "primary";
  const peers = Object.entries(machine.loop?.state.volatile.peers ?? {});
  return {
    systemIdentifier: system ?? "",
    running: machine.powered,
    primary: isPrimary,
    position,
    objections: [],
    highestTimeline: position.timeline,
    sample: isPrimary ? null : sample,
    compared: isPrimary
      ? peers.flatMap(([node, { status }]) => {
          const digest = status?.unmanaged?.sample?.digest;
          return digest === undefined ? [] : [{ node, digest, result: "same" as const }];
        })
      : [],
  };
}
