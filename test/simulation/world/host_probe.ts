import { nextHostProbe } from "../../../src/core/detector/contact.js";
import type { Machine } from "./machine.js";

/** Connects to the PostgreSQL port of a silent leader, on the schedule of src/sidecar/node/leader_host_probe.ts. */
export function scheduleHostProbe(machine: Machine): void {
  const { world, loop } = machine;
  if (loop === null || !world.config.leases) return;
  const next = nextHostProbe(loop.state);
  const dueInMs = next === null ? loop.state.config.timings.heartbeatMs : next.fromMs - machine.nowMs();
  const leader = next !== null && dueInMs <= 0 ? world.machineById(next.leader) : undefined;
  if (leader !== undefined && machine.resolves) probe(machine, leader);
  world.after(machine.realUs(Math.max(next?.intervalMs ?? 0, dueInMs)), () =>
    machine.whenAwake(() => {
      if (machine.loop === loop) scheduleHostProbe(machine);
    }),
  );
}

function probe(machine: Machine, leader: Machine): void {
  const { world, loop } = machine;
  world.network.connect(machine, leader, "wal", () => {
    // The kernel accepts the connection for a stopped process too.
    const accepted = leader.postgres.running && leader.postgres.listens;
    machine.whenAwake(() => {
      if (machine.loop !== loop) return;
      world.mark(accepted ? "host_probe_accepted" : "host_probe_refused");
      machine.deliver({ kind: "leader_host_probed", leader: leader.id, accepted });
    });
  });
}
