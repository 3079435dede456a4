/** Wires up the store of cluster-wide settings on a data node. */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { documentOf } from "../../config/cluster_settings.js";
import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import type {
  SettingsDocument,
  SettingsService,
  SettingsStatus,
  SettingsVersion,
} from "../../core/messages/cluster_settings.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { stampOf } from "../../core/view/cluster_settings.js";
import { SIDECAR_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { Call } from "../../grpc/calls.js";
import { errorMessage } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";
import { appendSettings, readNewestSettings, readSettingsHistory } from "../../postgres/rulesets/settings_table.js";
import type { Instance } from "../../postgres/server/instance.js";
import type { Done, SettingsPorts } from "../../sidecar/event_loop/cluster_settings/ports.js";
import { notLeader } from "../../sidecar/event_loop/cluster_settings/refusals.js";
import { SettingsStore } from "../../sidecar/event_loop/cluster_settings/store.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import type { NodeContext, Service } from "../../sidecar/node/service.js";
import {
  type CachedSettings,
  type CacheOwner,
  readSettingsCache,
  SETTINGS_CACHE_NAME,
  writeSettingsCache,
} from "./cache.js";

const FETCH_TIMEOUT_MS = 5_000;
/** A validation may start PostgreSQL several times. */
const VALIDATE_TIMEOUT_MS = 60_000;
const HISTORY_LOCK_TIMEOUT_MS = 1_000;

interface Running {
  readonly loop: Loop;
  readonly local: LocalNode;
  readonly store: SettingsStore;
}

export class ReplicatedSettings implements Service {
  readonly stopPhase = "after_switchover";
  private running: Running | null = null;
  private readonly ended = new AbortController();
  private scheduled = false;
  private saving: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly context: NodeContext,
    private readonly local: () => LocalNode,
    private readonly cached: CachedSettings,
  ) {}

  /** @param local is resolved at the start, because it is created with `initial`. */
  static async open(context: NodeContext, local: () => LocalNode): Promise<ReplicatedSettings> {
    const cached = await readSettingsCache(ownerOf(context));
    if (cached.damage !== null)
      context.log.logger.error({ mark: "settings_cache_damaged" }, damageProblem(cached.damage).text);
    // Commands that run without a sidecar do not check whose cache it is.
    else if (cached.version === null)
      await rm(join(context.environment.stateDir, SETTINGS_CACHE_NAME), { force: true });
    return new ReplicatedSettings(context, local, cached);
  }

  /** What PostgreSQL starts with. The file's hba rules may have been revoked, so they cannot replace a damaged cache. */
  get initial(): SettingsVersion | null {
    if (this.cached.damage === null) return this.cached.version;
    const document = { ...this.fileDocument(), hba: ["host all all all reject"], ident: [] };
    const createdAt = new Date().toISOString();
    return { version: 0, term: 0, document, author: "", reason: "", createdAt, confirmBy: null };
  }

  /** The newest decided version that this node has. */
  get decided(): SettingsVersion | null {
    return this.running?.store.decided ?? this.cached.version;
  }

  get initialStatus(): SettingsStatus | null {
    return this.context.node.witness ? null : { decided: stampOf(this.cached.version), applied: 0 };
  }

  /** Does nothing on a witness. */
  start(loop: Loop): void {
    const local = this.local();
    if (local.settings === null || this.ended.signal.aborted) return;
    const store = new SettingsStore(this.ports(loop, local), this.cached.version);
    this.running = { loop, local, store };
    store.advance();
  }

  /** Resolves once the version is on disk, and applies to the next start of PostgreSQL. */
  async seed(entry: SettingsVersion): Promise<void> {
    const { local, store } = this.started();
    await this.saving;
    const saved = writeSettingsCache(ownerOf(this.context), this.context.environment.user, entry);
    this.saving = Promise.allSettled([saved]);
    await saved;
    store.seed(entry);
    await localSettings(local).apply(entry);
  }

  /** The store runs after the step's effects, which a failover may be waiting for. */
  afterStep(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    setImmediate(() => {
      this.scheduled = false;
      this.guarded(() => this.running?.store.advance());
    });
  }

  /** The next sidecar's cache must not be overwritten by a write of this one. */
  async stop(): Promise<void> {
    this.running?.store.end();
    this.ended.abort();
    await this.saving;
  }

  readonly service: SettingsService = {
    read: async ({ limit, upTo }) => {
      const { loop, local, store } = this.started();
      const current = store.decided;
      const isLeader = loop.state.volatile.leading?.stage === "established";
      if (current === null && this.cached.damage !== null && !isLeader) throw new Error(this.cached.damage);
      if (current === null || limit === 0) return { versions: [] };
      const first = (upTo ?? current.version) >= current.version ? [current] : [];
      const last = Math.min(upTo ?? current.version, current.version - 1);
      if (!isLeader || last === 0 || first.length === limit) return { versions: first };
      const older = await instanceOf(local).withSession(
        (session) => readSettingsHistory(session, last, limit - first.length),
        { lockTimeoutMs: HISTORY_LOCK_TIMEOUT_MS },
      );
      return { versions: [...first, ...older] };
    },
    validate: async (document) => localSettings(this.started().local).validate(document),
    change: (request) =>
      new Promise((resolve) => {
        const { state } = this.context.core;
        if (this.running === null && state !== null) return resolve(notLeader(state));
        const { store } = this.started();
        store.change(request, (result) => {
          if (request.kind === "confirm" && result.kind === "decided")
            this.context.log.logger.info(
              `${request.author} confirmed version ${result.version} of the cluster-wide settings`,
            );
          resolve(result);
        });
      }),
  };

  private started(): Running {
    const { id, witness } = this.context.node;
    if (this.running !== null) return this.running;
    throw new Error(witness ? `${id} is a witness, which has no PostgreSQL settings` : "the sidecar is still starting");
  }

  /** Null lines keep each node's own. */
  private fileDocument(): SettingsDocument {
    return { settings: documentOf(this.context.config).document.settings, hba: null, ident: null };
  }

  private ports(loop: Loop, local: LocalNode): SettingsPorts {
    const { clock, node, environment, logEvent } = this.context;
    const { damage } = this.cached;
    return {
      state: () => loop.state,
      nowMs: () => clock.nowMs(),
      unixMs: () => Date.now(),
      readTable: (term, done) => this.run(done, () => readNewestSettings(instanceOf(local).background, term)),
      // A separate session, or the observer's queries would run inside the transaction.
      append: (term, entry, after, done) =>
        this.run(done, () => instanceOf(local).withSession((session) => appendSettings(session, term, entry, after))),
      fetch: (peer, done) =>
        this.run(done, async () => {
          const request = { limit: 1, upTo: null };
          return (await this.call(peer, SIDECAR_CALLS.readSettings, request, FETCH_TIMEOUT_MS)).versions[0] ?? null;
        }),
      validate: (id, document, done) =>
        this.run(done, () =>
          id === node.id
            ? withTimeout(this.service.validate(document), VALIDATE_TIMEOUT_MS, timedOut, { ref: false })
            : this.call(id, SIDECAR_CALLS.validateSettings, document, VALIDATE_TIMEOUT_MS),
        ),
      save: (entry, done) => {
        this.saving = this.run(done, () => writeSettingsCache(ownerOf(this.context), environment.user, entry));
      },
      apply: (entry, done) =>
        this.run(done, async () => {
          // A server that this sidecar starts has the cached version, and its first election needs no reload.
          if (entry !== this.cached.version || local.onDisk.running !== null) await localSettings(local).apply(entry);
        }),
      fileDocument: () => this.fileDocument(),
      report: (status, problems) => {
        const isDamaged = damage !== null && status.decided === null;
        this.context.problems.report(
          "cluster_settings_store",
          isDamaged ? [damageProblem(damage), ...problems] : problems,
        );
        loop.deliver({ kind: "postgres", report: { kind: "cluster_settings_observed", status } });
      },
      log: (event) => logEvent({ kind: "note", ...event }),
    };
  }

  private async run<T>(done: Done<T>, work: () => Promise<T>): Promise<void> {
    const outcome = await Promise.resolve()
      .then(work)
      .then(
        (value) => ({ ok: true as const, value }),
        (error: unknown) => ({ ok: false as const, reason: errorMessage(error) }),
      );
    this.guarded(() => done(outcome));
  }

  /** A bug in the store must not terminate the sidecar, which would fence PostgreSQL. */
  private guarded(run: () => void): void {
    try {
      run();
    } catch (err) {
      const text = withHint(
        "could not process the cluster-wide settings",
        "this is a bug in Quorate; please report this log line",
      );
      this.context.log.logger.error({ err }, text);
    }
  }

  private async call<Q, A>(id: NodeId, call: Call<Q, A>, body: Q, deadlineMs: number): Promise<A> {
    const { core, config } = this.context;
    // The node may be missing from this sidecar's file.
    const address = core.transport.reachedAt(id);
    const dataDir = lookUp(core.state?.volatile.peers, id)?.status?.facts.dataDir;
    if (address === null || dataDir === undefined) throw new Error(`the address of ${id} is unknown`);
    const tls = this.context.certificates?.current() ?? null;
    const target = {
      ...address,
      id,
      dataDir,
      cluster: config.cluster,
      deadlineMs,
      detectMs: config.timings.detect_ms,
      tls,
    };
    const reply = await sendAdminRequest(target, call, body, this.ended.signal);
    if (!reply.ok) throw new Error(reply.reason);
    return reply.result;
  }
}

function ownerOf({ environment: { stateDir, durable } }: NodeContext): CacheOwner {
  return { stateDir, incarnation: durable.incarnation };
}

function instanceOf(local: LocalNode): Instance {
  const instance = local.instance();
  if (instance === null) throw new Error("PostgreSQL is not running");
  return instance;
}

function localSettings({ settings }: LocalNode): NonNullable<LocalNode["settings"]> {
  if (settings === null) throw new Error("a witness has no PostgreSQL settings");
  return settings;
}

function timedOut(): never {
  throw new Error(`timed out after ${VALIDATE_TIMEOUT_MS} ms`);
}

function damageProblem(damage: string): Problem {
  return {
    code: "settings_cache_damaged",
    text: `${damage}; rejecting client connections until this node has received the cluster-wide settings again`,
    next: "start the other nodes; if none has the settings, store them again with quorate config apply",
  };
}
