/**
 * The leader's part, for one term: reads and appends to the table, decides versions, and rolls back an unconfirmed one.
 * It writes only while the table's newest row is the decided version, so at most one row is undecided.
 */

import { lookUp } from "../../../core/lookup.js";
import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  SettingsDocument,
  SettingsValidation,
  SettingsVersion,
} from "../../../core/messages/cluster_settings.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { NodeId } from "../../../core/ruleset/ruleset.js";
import { psqlCommand, sql } from "../../../core/sql_hint.js";
import type { Leading } from "../../../core/state/leading.js";
import type { State } from "../../../core/state/state.js";
import { isNewer, sameStamp, stampOf } from "../../../core/view/cluster_settings.js";
import { isSwitchingOver } from "../../../core/view/leadership.js";
import { isFresh } from "../../../core/view/peers.js";
import { PATIENCE_MS, RETRY_MS, type SettingsPorts, type TableEnd } from "./ports.js";
import { checkRequest, checkValidations, dataNodes, notLeader, notStored, sameDocument } from "./refusals.js";
import type { Replica } from "./replica.js";

/** Finds a dropped table, and a commit of the previous sidecar that was still in progress. */
const REREAD_MS = 10_000;
/** For each wait of a request, except the validation, which has its own timeout. */
const REQUEST_TIMEOUT_MS = 30_000;

interface Request {
  readonly body: ChangeSettingsRequest;
  readonly done: (result: ChangeSettingsResult) => void;
  deadlineMs: number;
  /** The number of outstanding validations; null before they start. */
  validating: number | null;
  readonly validations: SettingsValidation[];
  readonly unreachable: NodeId[];
  /** Set once the row may be in the table. */
  written: SettingsVersion | null;
}

export class Writer {
  /** Null while the table's content is unknown. */
  private table: TableEnd | null = null;
  private busy = false;
  private readAtMs = 0;
  private failure: { readonly reason: string; readonly sinceMs: number } | null = null;
  private readonly requests = new Set<Request>();

  constructor(
    readonly term: number,
    private readonly ports: SettingsPorts,
    private readonly replica: Replica,
    private readonly advanceAll: () => void,
  ) {}

  request(body: ChangeSettingsRequest, done: Request["done"]): void {
    const deadlineMs = this.ports.nowMs() + REQUEST_TIMEOUT_MS;
    this.requests.add({ body, done, deadlineMs, validating: null, validations: [], unreachable: [], written: null });
  }

  /** The term has ended. */
  end(state: State): void {
    for (const request of this.requests) this.abandon(request, notLeader(state));
  }

  advance(state: State, leading: Leading): void {
    this.decide(leading);
    const nowMs = this.ports.nowMs();
    for (const request of this.requests) {
      const { written } = request;
      if (written !== null && sameStamp(stampOf(written), this.replica.stamp))
        this.accept(request, "decided", written.version);
      else if (nowMs >= request.deadlineMs)
        this.abandon(request, notStored(this.failure?.reason ?? "timed out waiting for other nodes"));
    }
    // Until the marker is durable, the core needs the server, or is recreating the schema.
    if (this.busy || leading.decidedMarker !== "durable" || isSwitchingOver(state)) return;
    const { table, replica } = this;
    if (table === null) return nowMs >= this.readAtMs ? this.read() : undefined;
    // Wait until the newest row is decided, and until a newer version that the table has lost has been fetched.
    if (isNewer(stampOf(table.newest), replica.stamp) || replica.sources(state).length > 0) return;
    const current = replica.decided;
    if (current !== null && !sameStamp(replica.stamp, stampOf(table.newest))) return this.restore(current);
    if (current?.previous !== undefined && this.isOverdue(current)) return this.rollBack(current, current.previous);
    for (const request of this.requests) if (!this.busy && request.written === null) this.serve(state, request);
    if (!this.busy && nowMs >= this.readAtMs) this.read();
  }

  private decide({ quorumLsn }: Leading): void {
    const { table, replica } = this;
    if (table?.newest == null || quorumLsn < table.lsn || !isNewer(stampOf(table.newest), replica.stamp)) return;
    const { version, author, confirmBy } = table.newest;
    const isConfirmation = version === replica.decided?.version && table.newest.term === replica.decided.term;
    replica.receive(table.newest);
    const text = `version ${version} of the cluster-wide settings is ${isConfirmation ? "confirmed" : "decided"}`;
    const data = { version, author, confirm_by: confirmBy };
    if (isConfirmation) this.ports.log({ level: "info", mark: "settings_confirmed", text, data: { version } });
    else this.ports.log({ level: "info", mark: "settings_decided", text, data });
  }

  /** The deadline was computed with another leader's clock, which may be ahead of this one. */
  private isOverdue({ createdAt, confirmBy }: SettingsVersion): boolean {
    const deadline = Date.parse(confirmBy ?? "");
    const { unixMs, nowMs } = this.ports;
    return unixMs() >= deadline || nowMs() - this.replica.receivedMs >= deadline - Date.parse(createdAt);
  }

  private serve(state: State, request: Request): void {
    const { body, validating } = request;
    if (validating !== null && validating > 0) return;
    const current = this.replica.decided;
    const refusal = checkRequest(body, current) ?? checkValidations(request.validations);
    if (refusal !== null) return this.reply(request, refusal);
    const version = current?.version ?? 0;
    if (body.kind === "confirm") {
      if (current?.previous === undefined) return this.accept(request, "decided", version);
      const { previous: _, ...confirmed } = current;
      return this.append({ ...confirmed, confirmBy: null }, request);
    }
    if (validating === null) return this.validate(state, request, body.document);
    if (body.dryRun) return this.accept(request, "validated", version);
    if (sameDocument(body.document, current?.document)) return this.accept(request, "decided", version);
    const next = this.nextVersion(body.document, body.author, body.reason);
    // The rollback of an unconfirmed version must not itself be rolled back.
    if (body.confirmWithinMs === null || current?.previous !== undefined) return this.append(next, request);
    const confirmBy = new Date(Date.parse(next.createdAt) + body.confirmWithinMs).toISOString();
    this.append({ ...next, confirmBy, previous: current?.document ?? this.ports.fileDocument() }, request);
  }

  private validate(state: State, request: Request, document: SettingsDocument): void {
    const isUp = (now: State, id: NodeId) => id === now.config.self || isFresh(now, lookUp(now.volatile.peers, id));
    const nodes = dataNodes(state);
    const asked = nodes.filter((id) => isUp(state, id));
    request.unreachable.push(...nodes.filter((id) => !asked.includes(id)));
    request.validating = asked.length;
    request.deadlineMs = Number.POSITIVE_INFINITY;
    let outstanding = asked.length;
    for (const node of asked)
      this.ports.validate(node, document, (outcome) => {
        if (outcome.ok) request.validations.push({ ...outcome.value, node });
        else if (isUp(this.ports.state(), node)) request.validations.push(failedValidation(node, outcome.reason));
        else request.unreachable.push(node);
        request.validations.sort((a, b) => (a.node < b.node ? -1 : 1));
        request.validating = --outstanding;
        if (outstanding === 0) request.deadlineMs = this.ports.nowMs() + REQUEST_TIMEOUT_MS;
        this.advanceAll();
      });
  }

  private nextVersion(document: SettingsDocument, author: string, reason: string): SettingsVersion {
    const version = (this.replica.decided?.version ?? 0) + 1;
    const createdAt = new Date(this.ports.unixMs()).toISOString();
    return { version, term: this.term, document, author, reason, createdAt, confirmBy: null };
  }

  /** Not validated: the document was in effect before, and no node may prevent the rollback. */
  private rollBack({ version, confirmBy }: SettingsVersion, previous: SettingsDocument): void {
    const reason = `version ${version} was not confirmed by ${confirmBy}`;
    const text = `rolling back the cluster-wide settings: ${reason}`;
    this.append(this.nextVersion(previous, "quorate", reason), null, () =>
      this.ports.log({ level: "warn", mark: "settings_rolled_back", text, data: { version } }),
    );
  }

  /** The table has lost a decided version, in a forced promotion, a restore or a user's statement. */
  private restore(current: SettingsVersion): void {
    const { version, term } = current;
    // A later term has a leader, so this one is about to step down.
    if (term > this.term) return;
    const text = `version ${version} of the cluster-wide settings was missing from quorate.settings_history; wrote it again`;
    this.append(current, null, () =>
      this.ports.log({ level: "warn", mark: "settings_restored", text, data: { version } }),
    );
  }

  private read(): void {
    this.busy = true;
    this.ports.readTable(this.term, (outcome) => this.finish(outcome.ok ? outcome.value : outcome.reason, false));
  }

  private append(entry: SettingsVersion, request: Request | null, onWritten?: () => void): void {
    this.busy = true;
    if (request !== null) request.written = entry;
    this.ports.append(this.term, entry, stampOf(this.table?.newest ?? null), (outcome) => {
      if (!outcome.ok) {
        if (request !== null) this.reply(request, { kind: "unknown", version: entry.version });
        return this.finish(outcome.reason, true);
      }
      if ("rejected" in outcome.value) {
        if (request !== null) this.reply(request, notStored(outcome.value.rejected));
        return this.finish(outcome.value.rejected, true);
      }
      onWritten?.();
      this.finish({ newest: entry, lsn: outcome.value.lsn }, true);
    });
  }

  /** @param result the table's content, or the reason for a failure. */
  private finish(result: TableEnd | string, wasWrite: boolean): void {
    const nowMs = this.ports.nowMs();
    const failed = typeof result === "string";
    this.busy = false;
    if (failed) this.failure = { reason: result, sinceMs: this.failure?.sinceMs ?? nowMs };
    // A successful read does not end a series of failed writes, which are retried after it.
    else if (wasWrite || this.table !== null) this.failure = null;
    this.table = failed ? null : result;
    this.readAtMs = nowMs + (failed ? RETRY_MS : REREAD_MS);
    this.advanceAll();
  }

  private accept(request: Request, kind: "validated" | "decided", version: number): void {
    this.reply(request, { kind, version, validations: request.validations, unreachable: request.unreachable });
  }

  private abandon(request: Request, ifUnwritten: ChangeSettingsResult): void {
    const { written } = request;
    this.reply(request, written === null ? ifUnwritten : { kind: "unknown", version: written.version });
  }

  private reply(request: Request, result: ChangeSettingsResult): void {
    if (this.requests.delete(request)) request.done(result);
  }

  problems(): Problem[] {
    const { failure, replica } = this;
    if (replica.decided === null) return [];
    const { version, confirmBy } = replica.decided;
    const problems: Problem[] = [];
    if (confirmBy !== null)
      problems.push({
        code: "settings_unconfirmed",
        text: `version ${version} of the cluster-wide settings is rolled back at ${confirmBy} unless it is confirmed`,
        next: "run quorate config confirm",
      });
    if (failure !== null && this.ports.nowMs() - failure.sinceMs >= PATIENCE_MS)
      problems.push({
        code: "settings_table_unusable",
        text: `could not use quorate.settings_history, so settings are neither changed nor rolled back: ${failure.reason}`,
        next:
          "fix the cause, or drop the table, which the leader recreates with the current version: " +
          psqlCommand({}, sql`DROP TABLE quorate.settings_history`),
      });
    return problems;
  }
}

function failedValidation(node: NodeId, reason: string): SettingsValidation {
  const refusal = { setting: "", code: "not_validated", message: `could not validate the settings: ${reason}` };
  return { node, refusals: [refusal], needsRestart: [], overridden: [], lockedOut: [] };
}
