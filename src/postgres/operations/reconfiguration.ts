/**
 * Validates and applies parameters and authentication rules while the sidecar runs:
 * design/server.md#cluster-wide-settings-on-a-node
 */
import { Failure } from "../../core/failure.js";
import type { LockedOutClients } from "../../core/messages/cluster_settings.js";
import { sameItems } from "../../core/shallow_equal.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Serializer } from "../monitoring/server_access.js";
import type { Instance } from "../server/instance.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { MAIN_DATABASE } from "../session/local_connector.js";
import { oneRow } from "../session/runner.js";
import { SETTINGS_LOAD, type SettingsLoadRow } from "../sql/configuration.js";
import { validateLines } from "../validation/accepted_hba.js";
import { readUserMaps, validateMaps } from "../validation/accepted_ident.js";
import { type ParsedRules, parseRules, readLockedOut } from "../validation/candidate_rules.js";
import { type ParameterEffects, partsToTry, predictEffects, tryParts } from "../validation/candidate_settings.js";
import { isSslOn } from "../validation/tls_copies.js";
import { hbaRefusal, identRefusal, type Refusal, validateConfiguration } from "../validation/validate_configuration.js";
import type { ClientAccessManager } from "./client_access.js";
import type { ServerLifecycle } from "./lifecycle.js";

export interface CandidateValidation extends ParameterEffects {
  readonly refusals: readonly Refusal[];
  readonly lockedOut: readonly LockedOutClients[];
}

const NO_EFFECTS = { needsRestart: [], overridden: [], lockedOut: [] } as const;
const RELOAD_DEADLINE_MS = 10_000;
const RELOAD_POLL_MS = 20;
const QUERY_TIMEOUT_MS = 5_000;

export class Reconfiguration {
  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
    private readonly clientAccess: ClientAccessManager,
    private readonly serialized: Serializer,
  ) {}

  /** @param isCandidate whether a parameter is under validation, as opposed to coming from the node's file. */
  async validate(candidate: SafeStartOptions, isCandidate: (name: string) => boolean): Promise<CandidateValidation> {
    const { instance, settings } = this.lifecycle;
    if (instance === null) return { ...NO_EFFECTS, refusals: await validateConfiguration(candidate) };
    // The command compares the status with its settings next.
    await this.untilClosed(settings.check());
    const current = { ...this.options.start };
    const { parts: all, rejected } = await settings.accepted.partsOf(candidate);
    const ignored = rejected.filter(({ from, name }) => from !== "settings" || !isCandidate(name));
    const parts = partsToTry(candidate, all, ignored);
    const refused = await tryParts(candidate, parts);
    const { rules, refusals: refusedRules } = await this.untilClosed(this.tryRules(instance, current, candidate));
    const maps = await tryMaps(instance, current, candidate);
    const refusals = [...refusedRules, ...maps.refusals];
    if (refused.length + refusals.length > 0) return { ...NO_EFFECTS, refusals: [...refused, ...refusals] };
    return instance.withSession(async (session) => {
      await session.query(`SET statement_timeout = ${QUERY_TIMEOUT_MS}`);
      const change = { ...rules, ssl: isSslOn(parts), mapsShrink: maps.shrink };
      const clients = await readLockedOut(session, candidate.binaries.major, change);
      // Quorate's own rules admit this role, and the nodes stop using TLS when the server does.
      const lockedOut = clients.filter(
        ({ user, database }) =>
          user !== candidate.hba.replicationUser || !["replication", MAIN_DATABASE].includes(database),
      );
      return { ...(await predictEffects(session, current, candidate)), refusals: [], lockedOut };
    });
  }

  private async tryRules(instance: Instance, current: SafeStartOptions, candidate: SafeStartOptions) {
    const lines = candidate.hba.userLines ?? [];
    let rules: ParsedRules = { before: [], after: [] };
    let refusals: readonly Refusal[] = [];
    // The rules also determine which clients depend on a user name map.
    if (!sameItems(lines, current.hba.userLines ?? []) || !sameItems(candidate.ident ?? [], current.ident ?? []))
      await this.serialized(async () => {
        if (this.lifecycle.instance !== instance) throw new Error("PostgreSQL stopped during the validation");
        refusals = (await validateLines(instance, lines)).map((line) => hbaRefusal(line, lines));
        rules = await parseRules(instance, candidate);
      });
    return { rules, refusals };
  }

  /** Resolves once a running server has loaded `options.start`. Any later start uses these options anyway. */
  apply(): Promise<void> {
    return this.untilClosed(this.applyToCurrentServer());
  }

  private async applyToCurrentServer(): Promise<void> {
    // A start that is in progress may have read the previous options.
    await this.serialized(async () => undefined);
    const { instance, settings } = this.lifecycle;
    if (instance === null) return;
    try {
      await settings.refresh(instance);
      await this.serialized(() => this.clientAccess.refreshHba());
      // The first reload that is observed may have begun before the files were written.
      await this.reload(instance);
      await this.reload(instance);
      await settings.refresh(instance);
    } catch (error) {
      if (this.lifecycle.instance === instance) throw error;
      await this.applyToCurrentServer();
    }
  }

  /**
   * A new session inherits the postmaster's load time, which does not advance if an error made it ignore the files. The
   * postmaster loads the authentication rules too before it accepts the next connection.
   */
  private async reload(instance: Instance): Promise<void> {
    const loadedAt = () =>
      instance.withSession(async (session) => (await oneRow<SettingsLoadRow>(session, SETTINGS_LOAD)).loaded_at);
    const before = await loadedAt();
    await this.serialized(async () => void (await instance.session.query("SELECT pg_reload_conf()")));
    if (
      !(await pollUntil(deadlineAfter(RELOAD_DEADLINE_MS), RELOAD_POLL_MS, async () => (await loadedAt()) !== before))
    )
      throw new Failure(
        "RECONFIGURATION_FAILED",
        `PostgreSQL did not reload its configuration within ${RELOAD_DEADLINE_MS / 1000} s`,
        { hint: `check ${instance.running.logFile}` },
      );
  }

  /** The operation queue discards its entries at shutdown, without settling them. */
  private untilClosed<T>(work: Promise<T>): Promise<T> {
    const { signal } = this.lifecycle.closing;
    return new Promise((resolve, reject) => {
      const abort = () => reject(new Error("the sidecar is shutting down"));
      if (signal.aborted) abort();
      signal.addEventListener("abort", abort, { once: true });
      work.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
    });
  }
}

async function tryMaps(instance: Instance, current: SafeStartOptions, candidate: SafeStartOptions) {
  if (sameItems(current.ident ?? [], candidate.ident ?? [])) return { refusals: [], shrink: false };
  const [before, after] = [await readUserMaps(current), await readUserMaps(candidate)];
  // A running server can parse only the file that it was started with.
  const refusals =
    instance.running.identFile === null
      ? (await validateConfiguration(candidate)).filter(({ key }) => key[0] === "ident")
      : (await validateMaps(instance, after.lines)).map((line) => identRefusal(line, after));
  return { refusals, shrink: before.lines.some((line) => !after.lines.includes(line)) };
}
