import { execFile } from "node:child_process";
import { rm } from "node:fs/promises";
import { promisify } from "node:util";
import type * as z from "zod";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import { FAULTS, type Fault } from "../src/local_cluster/fault.js";
import { Ledger } from "../src/local_cluster/ledger.js";
import { HOST } from "../src/local_cluster/plan.js";
import { readAllNodes, verifyRows } from "../src/local_cluster/verify.js";
import { pause, until } from "../src/local_cluster/waiting.js";
import { CLIENTS, RETRY_MS, Writer } from "../src/local_cluster/writer.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import type { benchPeersShape } from "./json_schemas.js";
import { flag, integerFlag, UsageError } from "./options.js";
import { missingBinaries } from "./patroni.js";
import { type PatroniTimes, type Peer, patroniPeer, quoratePeer } from "./peer_clusters.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Compares the write downtime of a failover with Quorate and with Patroni. All clusters run on this machine throughout
 * and fail over in turn. Clients write only to the cluster under test.
 */

type Result = z.output<typeof benchPeersShape>;
type Trial = Result["trials"][number];
type Name = Trial["peer"];

/** The default and the minimum timeouts, according to Patroni's documentation. */
const PATRONI: Readonly<Record<Exclude<Name, "quorate">, PatroniTimes>> = {
  patroni: { ttl: 30, loop_wait: 10, retry_timeout: 10, primary_start_timeout: 300, synchronous_mode: false },
  // With a start timeout of 0, Patroni fails over after a crash instead of restarting in place. Only synchronous mode
  // then preserves acknowledged rows.
  patroni_quick: { ttl: 20, loop_wait: 1, retry_timeout: 3, primary_start_timeout: 0, synchronous_mode: true },
};

const NAMES: readonly Name[] = ["quorate", "patroni", "patroni_quick"];
const WRITE_BEFORE_MS = 500;
const WRITE_AFTER_MS = 300;
const OUTAGE_MAX_MS = 120_000;

async function measure(bench: Bench): Promise<Result> {
  if (missingBinaries.length > 0)
    throw new UsageError(
      `not installed: ${missingBinaries.join(", ")}. Hint: run apt-get install patroni etcd-server.`,
    );
  const names = choose(bench, "peers", NAMES);
  const faults = choose(bench, "fault", FAULTS);
  const each = integerFlag(bench.flags, "trials", 1);
  const peers = new Map<Name, Peer>();
  for (const name of names) {
    bench.log(`starting ${name}`);
    const peer =
      name === "quorate" ? await quoratePeer(bench) : await patroniPeer(bench, name.replace("_", "-"), PATRONI[name]);
    await peer.healthy();
    peers.set(name, peer);
  }
  const trials: Trial[] = [];
  for (let round = 0; round < each; round++)
    for (const fault of faults)
      for (const [name, peer] of peers) {
        const done = { peer: name, fault, ...(await trial(bench, peer, fault, (round + 0.5) / each)) };
        trials.push(done);
        const outage = done.outage_ms === null ? "stuck" : `${done.outage_ms} ms`;
        bench.log(
          `${trials.length}/${each * faults.length * peers.size} ${name}, ${fault}: ${outage}, ${done.lost} lost`,
        );
      }
  return {
    schema: "quorate.bench/1",
    bench: "peers",
    machine: describeMachine(bench.binaries),
    settings: { nodes: 3, clients: CLIENTS, retry_ms: RETRY_MS, versions: await versions(), ...PATRONI },
    trials,
    summary: names.flatMap((peer) =>
      faults.map((fault) =>
        summarize(
          peer,
          fault,
          trials.filter((t) => t.peer === peer && t.fault === fault),
        ),
      ),
    ),
  };
}

/**
 * Injects one fault, and checks that every node has every acknowledged row.
 * @param phase the point in the manager's cycle at which the fault occurs, from 0 to 1.
 */
async function trial(
  { home, signal }: Bench,
  peer: Peer,
  fault: Fault,
  phase: number,
): Promise<Pick<Trial, "outage_ms" | "acked" | "lost">> {
  await emptyTable(peer, await peer.healthy(), signal);
  await rm(home.ledger, { force: true });
  const ledger = new Ledger(home.ledger);
  const addresses = peer.nodes.map(({ pgPort }) => ({ host: HOST, port: pgPort }));
  const writer = new Writer({ targets: addresses, ledger, clients: CLIENTS });
  writer.start();
  let outage_ms: number | null = null;
  try {
    await pause(WRITE_BEFORE_MS + phase * peer.cycleMs, signal);
    const { atMs } = await peer.injectFault(fault);
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(OUTAGE_MAX_MS)]);
    const firstMs = await writer.firstAckSince(atMs, deadline).catch(() => null);
    signal.throwIfAborted();
    outage_ms = firstMs === null ? null : rounded(firstMs - atMs, 1);
    await pause(WRITE_AFTER_MS, signal);
    await writer.stop();
  } finally {
    await writer.abort();
    await ledger.close();
  }
  peer.restartKilled(fault);
  const leader = await peer.healthy();
  const { lost } = verifyRows(ledger, await readAllNodes(peer.nodes, leader, signal));
  return { outage_ms, acked: ledger.counts().acked, lost };
}

async function emptyTable(peer: Peer, leader: string, signal: AbortSignal): Promise<void> {
  const address = { host: HOST, port: peer.nodes.find(({ id }) => id === leader)?.pgPort ?? 0 };
  // A leader accepts clients shortly after it reports that it is established.
  const client = await until(() => connect(address).catch(() => null), {
    what: `${leader} to accept connections`,
    deadlineMs: LONG_CONNECT_TIMEOUT_MS,
    signal,
  });
  try {
    await client.query("create table if not exists public.demo_ledger (n bigint primary key)");
    await client.query("truncate public.demo_ledger");
  } finally {
    disconnect(client);
  }
}

function summarize(peer: Name, fault: Fault, trials: readonly Trial[]): Result["summary"][number] {
  const outages = trials.flatMap(({ outage_ms }) => outage_ms ?? []);
  const at = (fraction: number) => {
    const value = quantile(outages, fraction);
    return value === null ? null : rounded(value, 1);
  };
  return {
    peer,
    fault,
    n: trials.length,
    min_ms: at(0),
    median_ms: at(0.5),
    max_ms: at(1),
    lost: trials.reduce((sum, { lost }) => sum + lost, 0),
    stuck: trials.length - outages.length,
  };
}

function choose<T extends string>({ flags }: Bench, name: string, known: readonly T[]): readonly T[] {
  return flag(flags, name)
    .split(",")
    .map((text) => {
      const choice = known.find((candidate) => candidate === text);
      if (choice === undefined)
        throw new UsageError(`invalid value for --${name}: "${flag(flags, name)}". Choose from ${known.join(",")}.`);
      return choice;
    });
}

async function versions(): Promise<Readonly<Record<string, string>>> {
  const first = async (binary: string) =>
    (await promisify(execFile)(binary, ["--version"])).stdout.split("\n")[0]?.replace(/^\D+/, "") ?? "";
  return { patroni: await first("/usr/bin/patroni"), etcd: await first("/usr/bin/etcd") };
}

function render({ summary }: Result): string {
  return summary
    .map(
      (s) =>
        `${s.peer}, ${s.fault}: n ${s.n}, median ${s.median_ms} ms, from ${s.min_ms} to ${s.max_ms} ms, lost ${s.lost}, stuck ${s.stuck}`,
    )
    .join("\n");
}

await runBench({ peers: NAMES.join(","), fault: FAULTS.join(","), trials: "3" }, measure, render);
