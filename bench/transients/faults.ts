import { readEntry, sendSignal } from "../../src/local_cluster/proc_files.js";
import type { Node } from "../rto/cluster.js";
import { SUBNET } from "../rto/network.js";
import type { Deployment, Roles } from "./deployment.js";
import { EVENTS, type EventName, type FaultName } from "./events.js";
import type { Fault } from "./fault.js";
import { overload } from "./overload.js";

export function prepareFault(event: EventName, deployment: Deployment, roles: Roles): Fault | Promise<Fault> {
  const load = EVENTS[event].overload;
  return load === undefined ? FAULTS[event as FaultName](deployment, roles) : overload(deployment, roles, load);
}

/** Each function only prepares its fault. */
export const FAULTS: Readonly<Record<FaultName, (deployment: Deployment, roles: Roles) => Fault | Promise<Fault>>> = {
  outage,
  repeated: outage,
  "standby-down": outage,
  "standbys-paused": (deployment, { standbys }) => pauseHosts(deployment, standbys),
  "primary-cut": (_, { primary }) => dropPackets([primary], [SUBNET]),
  "primary-paused": (deployment, { primary }) => pauseHosts(deployment, [primary]),
  "primary-cut-long": (_, { primary }) => dropPackets([primary], [SUBNET]),
  "primary-paused-long": (deployment, { primary }) => pauseHosts(deployment, [primary]),
  "leader-stall": (deployment, { primary }) => stallSidecar(deployment, primary),
  "leader-stall-long": (deployment, { primary }) => stallSidecar(deployment, primary),
  "follower-stall": (deployment, { standbys }) => stallSidecar(deployment, lastOf(standbys)),
  "leader-restart": (deployment, { primary }) => killSidecars(deployment, [primary]),
  "leader-dead": (deployment, { primary }) => killSidecars(deployment, [primary]),
  "all-dead": (deployment) => killSidecars(deployment, deployment.cluster.nodes),
  "grpc-blocked": ({ cluster: { nodes }, system }) => ({
    begin: () => Promise.all(nodes.map(({ host }) => host.blockPorts(system.sidecar?.ports ?? []))),
    end: () => Promise.all(nodes.map(({ host }) => host.unblock())),
  }),
  memory: (deployment, { primary }) => deployment.memory.prepare(deployment, primary),
  switchover: ({ system }, { primary }) => ({ begin: () => system.switchOver?.(primary), end: () => undefined }),
  crash: (deployment, { primary }) => ({ begin: () => deployment.crash(primary), end: () => deployment.bootCrashed() }),
  partition: (_, { primary }) => dropPackets([primary], [SUBNET]),
  isolation: (_, { primary, standbys }) => dropPackets([primary], addressesOf(standbys)),
};

const addressesOf = (nodes: readonly Node[]) => nodes.map(({ host }) => host.address);

/** Clients and proxies still reach all hosts. */
function outage(_: Deployment, { primary, standbys }: Roles): Fault {
  const nodes = [primary, ...standbys];
  return dropPackets(nodes, addressesOf(nodes));
}

function dropPackets(nodes: readonly Node[], peers: readonly string[]): Fault {
  return {
    begin: () => Promise.all(nodes.map(({ host }) => host.block(peers))),
    end: () => Promise.all(nodes.map(({ host }) => host.unblock())),
  };
}

async function pauseHosts({ freezer }: Deployment, nodes: readonly Node[]): Promise<Fault> {
  const setters = await Promise.all(nodes.map(({ host }) => freezer.prepare(host)));
  const setFrozen = (frozen: boolean) => Promise.all(setters.map((set) => set(frozen)));
  return { begin: () => setFrozen(true), end: () => setFrozen(false) };
}

export function lastOf(standbys: readonly Node[]): Node {
  const last = standbys.at(-1);
  if (last === undefined) throw new Error("the event needs a standby");
  return last;
}

function killSidecars(deployment: Deployment, nodes: readonly Node[]): Fault {
  return {
    begin: () => nodes.map((node) => signalSidecar(deployment, node, "SIGKILL")),
    end: () => Promise.all(nodes.map((node) => deployment.system.sidecar?.start(node))),
  };
}

function stallSidecar(deployment: Deployment, node: Node): Fault {
  return {
    begin: () => signalSidecar(deployment, node, "SIGSTOP"),
    end: () => signalSidecar(deployment, node, "SIGCONT"),
  };
}

function signalSidecar({ system }: Deployment, node: Node, signal: "SIGSTOP" | "SIGCONT" | "SIGKILL"): void {
  const entry = readEntry(system.sidecar?.pid(node) ?? 0);
  if (entry !== null) sendSignal(entry, signal);
  else if (signal !== "SIGCONT") throw new Error(`the sidecar of ${node.id} is not running`);
}
