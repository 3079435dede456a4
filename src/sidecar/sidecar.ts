/**
 * The composition root of a sidecar: configuration → adapters → loop. Only this file and main.ts refer to all adapters.
 */
import type { FileHandle } from "node:fs/promises";
import { snapshot } from "../api/status_snapshot.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { coreTimings } from "../config/derive.js";
import { initialRuleset } from "../config/initial_ruleset.js";
import type { Note } from "../core/messages/effects.js";
import type { State } from "../core/state/state.js";
import { initialState } from "../core/state/state.js";
import { standingOf } from "../core/status/lately.js";
import type { LeadershipLog } from "../core/status/leaderships.js";
import { isJournal } from "../platform/systemd/journal.js";
import { SystemClock } from "../runtime/clock.js";
import { historyAnswer } from "../runtime/history_answer.js";
import { Loop } from "../runtime/loop.js";
import type { Ports } from "../runtime/ports.js";
import { RecordFile } from "../runtime/record_file.js";
import { TroubleBoard } from "../runtime/trouble_board.js";
import { createLog, type Log } from "../telemetry/log.js";
import { EventMetrics } from "../telemetry/prometheus.js";
import { RecentLines } from "../telemetry/recent_lines.js";
import { DISK } from "../tls/files.js";
import type { ReloadedMaterial } from "../tls/reloaded.js";
import type { Transport } from "../transport/transport.js";
import { ClientsRoute } from "./clients_route.js";
import { dataNode, renewFuse } from "./data_node.js";
import { Endpoints, timedStore } from "./endpoints.js";
import { type Ground, logStart, takeGround } from "./ground.js";
import { Lately } from "./lately.js";
import type { Ending, LocalNode, Sidecar } from "./local_node.js";
import { nodeReport } from "./node_report.js";
import { refuseOthersPlace } from "./own_data.js";
import { type Link, rewindFromBytes } from "./postgres.js";
import { type FromRoot, forNext, leaveRoot } from "./privileges/drop_privileges.js";
import type { OpenPorts } from "./privileges/open_ports.js";
import { type Configured, readAgain } from "./reload/read_configuration.js";
import { type Reading, type Reload, startReloadable } from "./reload/reloadable.js";
import { handOverFirst } from "./shutdown.js";
import { Slowness, timedPorts } from "./slowness.js";
import { snapshotOptions } from "./status_source.js";
import { openCertificates, transportOf } from "./transport.js";
import { witnessNode } from "./witness_node.js";

const STDERR = 2;

export interface SidecarOptions {
  /** The file that records the core's events and effects, or null for no recording. */
  readonly record: string | null;
  /** The Quorate version. */
  readonly version: string;
}

/** Permanently drops root privileges, if any. Returns a function that starts the sidecar. */
export async function prepareSidecar(
  config: ClusterConfig,
  node: NodeConfig,
  options: SidecarOptions,
): Promise<() => Promise<Sidecar>> {
  await refuseOthersPlace(node);
  const fromRoot = await leaveRoot(config, node, options.record);
  let root = fromRoot;
  return () =>
    startReloadable(
      { config, node },
      {
        start: (of, reading, reload) => {
          const sidecar = startSidecar({ ...of, reading, reload }, options, root);
          root = root === null ? null : forNext(root);
          return sidecar;
        },
        readAgain: (now, { force }, seen) => readAgain({ now, fromRoot, seen, force }),
      },
    );
}

interface Beginning extends Configured {
  readonly reading: Reading;
  readonly reload: Reload;
}

async function startSidecar(
  { config, node, reading, reload }: Beginning,
  options: SidecarOptions,
  fromRoot: FromRoot | null,
): Promise<Sidecar> {
  const { log, lines } = openLog(config, node);
  const certificates = await openCertificates(config, node, log, fromRoot?.tlsFiles ?? DISK);
  const troubles = new TroubleBoard();
  const ground = await takeGround(config, node, fromRoot?.programs ?? null, troubles.tell);
  const clock = new SystemClock();
  const clients = new ClientsRoute();
  const never = Number.NEGATIVE_INFINITY;
  const link: Link = { clock, troubles, clients, loop: null, transport: null, fuse: null, observedMs: never };
  const { failed, fail } = failure();
  const parts = { config, node, ground, link, log };
  const { programs } = ground;
  const local = await (programs === null
    ? witnessNode(parts)
    : dataNode({ ...parts, ground: { ...ground, programs } }));
  const { found } = local;
  const lately = latelyOf(link, config, () => local.leadershipLog());
  const openPorts: OpenPorts = fromRoot?.openPorts ?? new Map();
  const transport = transportOf({
    ...parts,
    openPorts,
    certificates,
    loop: () => link.loop,
    snapshot: () => JSON.stringify(seenBy(link, config) ?? {}),
    history: async () => historyText(await local.leadershipLog(), link, config),
    report: () => nodeReport({ config, node, version: options.version, ground, lately, lines }),
    reading,
    reload: (request) => reload(request, seenBy(link, config)),
    moved: (peer) => local.moved(peer),
    troubles: troubles.tell,
    beforeAdoption: () => local.lookForOrder(),
  });
  link.transport = transport;
  const state = initialState(
    coreConfig(config, node, ground, clock, options.version),
    ground.durable,
    found,
    clock.nowMs(),
  );
  const record = await openRecord(options.record, fromRoot?.record ?? null, state, log);
  const metrics = new EventMetrics({ cluster: config.cluster, node: node.id });
  const ports: Ports = {
    transport,
    postgres: local.port,
    // Has no effect until the fencing watchdog starts, which reads the state at that time.
    fuse: { update: (after) => tellOfStep(link, after) },
    ...timedPorts(clock, timedStore({ persist: ground.persist }, metrics), slownessTo(troubles, config)),
    notes: { note: (note) => tellNote(note, metrics, log) },
    // A witness does not have all passwords, so it must not overwrite those of other nodes.
    credentials: () => (node.witness ? null : ground.credentials.current()),
    fatal: fail,
  };
  const loop = new Loop(state, ports, record);
  logStart(node, ground, log);
  await transport.start();
  // The core must not send or receive anything before its first step, which decides whether to take over the running
  // server. Peers keep following an unresponsive leader, but not one that reports that it is no longer leading.
  link.loop = loop;
  loop.start(found.running);
  // From here on, problems detected by the sidecar's components reach the core.
  troubles.connect((report) => loop.deliver({ kind: "postgres", report }));
  await local.begin(loop);
  const endpoints = new Endpoints({
    ...parts,
    version: options.version,
    loop,
    clock,
    metrics,
    logger: log.logger,
    observedMs: () => link.observedMs,
    postgres: local,
    openPorts,
    lately,
  });
  await endpoints.start();
  return {
    failed,
    stop: once((how) => stopAll({ loop, local, transport, certificates, endpoints, clock, ground, log, record }, how)),
  };
}

/** Only the first call has an effect. */
function once(stop: Sidecar["stop"]): Sidecar["stop"] {
  let stopping: Promise<void> | null = null;
  return (how) => {
    stopping ??= stop(how);
    return stopping;
  };
}

function openLog({ cluster }: ClusterConfig, { id: node, log: { level } }: NodeConfig) {
  const prefixed = isJournal(process.env.JOURNAL_STREAM, STDERR);
  const lines = new RecentLines();
  return { lines, log: createLog({ level, base: { cluster, node }, prefixed, heard: lines.add }) };
}

function seenBy({ loop }: Link, config: ClusterConfig) {
  return loop === null ? null : snapshot(loop.state, snapshotOptions(config), loop.replay);
}

/** Returns a promise that resolves with the first fatal error that any component reports. */
function failure(): { readonly failed: Promise<string>; readonly fail: (reason: string) => void } {
  let fail: (reason: string) => void = () => undefined;
  const failed = new Promise<string>((resolve) => {
    fail = resolve;
  });
  return { failed, fail };
}

function tellNote(note: Note, metrics: EventMetrics, log: Log): void {
  metrics.note(note);
  log.logger[note.level]({ mark: note.mark, ...note.data }, note.text);
}

/** Updates the fencing watchdog and the connected poolers after each step. */
function tellOfStep(link: Link, after: State): void {
  renewFuse(link, after);
  link.transport?.route(link.clients.route(after));
}

function openRecord(
  path: string | null,
  file: FileHandle | null,
  initial: State,
  log: Log,
): Promise<RecordFile | null> {
  if (path === null) return Promise.resolve(null);
  // The previous sidecar of this process may have closed the handle when it rotated the file.
  const open = file === null || file.fd < 0 ? null : file;
  return RecordFile.open({ path, file: open, initial, warn: (text, err) => log.logger.warn({ err }, text) });
}

type Parts = {
  loop: Loop;
  local: LocalNode;
  transport: Transport;
  endpoints: Endpoints;
  certificates: ReloadedMaterial | null;
  clock: SystemClock;
  ground: Ground;
  log: Log;
  record: RecordFile | null;
};

async function stopAll(parts: Parts, asked: Ending): Promise<void> {
  const { loop, local, transport, certificates, endpoints, clock, ground, log, record } = parts;
  if (asked === "hand_over") await handOverFirst({ loop, clock });
  else if (isLeaving(asked)) endpoints.mayLeave();
  const how = (await local.mayStay(asked)) ? "leave" : "fence";
  // Notify the peers that this node is no longer leader, so that they hold an election while PostgreSQL is being
  // fenced.
  if (how === "fence") loop.deliver({ kind: "shutdown" });
  const told = endpoints.stopping(how, asked === "reload");
  try {
    await local.end(how, asked === "hand_over");
  } finally {
    loop.end();
    await (asked === "reload" ? record?.leave() : record?.close());
    await told;
    await endpoints.close();
    await transport.close();
    certificates?.close();
    // The next sidecar recognizes a leftover lock as stale.
    await ground.lock.release().catch((err: unknown) => log.logger.warn({ err }, "could not remove the lock file"));
    log.flush();
  }
}

function slownessTo({ tell }: TroubleBoard, { timings }: ClusterConfig): Slowness {
  return new Slowness(timings.detect_ms, (found) => tell("slowness", found));
}

function latelyOf(link: Link, config: ClusterConfig, log: () => Promise<LeadershipLog>): Lately {
  return new Lately({
    standing: () => (link.loop?.settled === true ? standingOf(link.loop.state) : null),
    look: () => seenBy(link, config),
    terms: async () => {
      const read = await log();
      return link.loop === null ? [] : historyAnswer(link.loop.state, read, config.cluster).terms;
    },
    nowMs: () => Date.now(),
  });
}

function isLeaving(asked: Ending): boolean {
  return asked === "leave" || asked === "reload";
}

/** @throws if the loop does not exist yet. */
function historyText(log: LeadershipLog, { loop }: Link, { cluster }: ClusterConfig): string {
  if (loop === null) throw new Error("the sidecar is still starting");
  return JSON.stringify(historyAnswer(loop.state, log, cluster));
}

function coreConfig(config: ClusterConfig, node: NodeConfig, ground: Ground, clock: SystemClock, version: string) {
  return {
    self: node.id,
    sidecarStart: ground.sidecarStart,
    initial: initialRuleset(config),
    timings: coreTimings(config.timings.detect_ms),
    host: node.host,
    postgresPort: node.postgres.port,
    postgresVersion: ground.programs?.binaries.version ?? null,
    quorateVersion: version,
    dataDir: node.data_dir,
    ...ground.locale,
    sidecarPid: process.pid,
    unixOffsetMs: Date.now() - clock.nowMs(),
    admitObservers: true,
    ...(ground.otherName === null ? {} : { dataUnder: ground.otherName }),
    ...(ground.place === undefined ? {} : { place: ground.place }),
    ...(node.witness ? { witness: true } : {}),
    observers: config.nodes.filter(({ observer }) => observer).map(({ id }) => id),
    rewindFromBytes: rewindFromBytes(),
  };
}
