/** The parts that the responses to all administrative requests share: refusals and result variants. */

import type { AdminRefusal, AdminRefusalCode } from "../../core/messages/admin_requests.js";
import type * as pb from "../gen/quorate/v1/admin.js";
import { nodeId, text, wordOf } from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { arranged, type Case, type Field, listOf, type Message, message, named, when } from "./table.js";

/** A record, so that the compiler checks that every code is listed. */
const CODES: Readonly<Record<AdminRefusalCode, true>> = {
  not_leader: true,
  handover_under_way: true,
  change_under_way: true,
  not_decided: true,
  target_unknown: true,
  target_not_eligible: true,
  target_leads: true,
  target_not_streaming: true,
  target_lags: true,
  target_without_vote: true,
  target_unfit: true,
  nobody_to_lead: true,
  not_possible: true,
  not_member: true,
  no_vote: true,
  no_cluster: true,
  stopping: true,
  cancelled: true,
  not_needed: true,
  not_gone: true,
  not_here: true,
  nothing_to_adopt: true,
  not_adoptable: true,
  cluster_exists: true,
  earlier_version: true,
  restart_under_way: true,
  no_postgres: true,
  not_running: true,
  no_leader: true,
  commits_would_wait: true,
  followers_first: true,
  leads_now: true,
  not_looked: true,
  setting_refused: true,
  would_not_start: true,
  too_slow: true,
  paused: true,
  invalid_ruleset: true,
  member_unknown: true,
  not_enforceable: true,
  not_connected: true,
  lease_not_held: true,
  joint_rules_not_in_force: true,
  configuration_refused: true,
  starts_anew: true,
  others_away: true,
  reload_under_way: true,
  restore_under_way: true,
  restore_outdated: true,
  source_not_ready: true,
  migration_under_way: true,
  needs_its_host: true,
};

const refusalFields = {
  code: wordOf(CODES, "is not known to this Quorate version"),
  reason: text,
  missing: listOf(nodeId, WIRE_LIMITS.members),
  nextStep: text,
};

export const refusal = message<AdminRefusal, pb.ChangeRefusal>(refusalFields);

const releasedCode: Field<AdminRefusalCode, pb.HandoverRefused> = named("code", refusalFields.code);

/** 0.8.0 sends `target_unfit` only in `exact_code`. */
const handoverCode: Field<AdminRefusalCode, pb.HandoverRefused> = {
  set(wire, code) {
    const isNew = code === "target_unfit";
    releasedCode.set(wire, isNew ? "not_possible" : code);
    if (isNew) wire.exactCode = code;
  },
  get: (wire) => (wire.exactCode === "target_unfit" ? wire.exactCode : releasedCode.get(wire)),
};

export const handoverRefusalFields = { ...refusalFields, code: handoverCode };
export const handoverRefusal = message<AdminRefusal, pb.HandoverRefused>(handoverRefusalFields);

type Result = { readonly kind: string };
export type Rest<T extends Result, K extends T["kind"]> = Omit<Extract<T, { readonly kind: K }>, "kind">;

/** The result with this `kind`. Its other fields are those of the message. */
export function kind<T extends Result, K extends T["kind"], W>(word: K, fields: Message<Rest<T, K>, W>): Case<T, W> {
  return when<T, Rest<T, K>, W>(
    fields,
    (value) => (value.kind === word ? (value as unknown as Rest<T, K>) : undefined),
    (read) => ({ kind: word, ...read }) as unknown as T,
  );
}

/** Maps the whole message to one field of the result. */
export const under = <K extends string, T, W>(key: K, inner: Message<T, W>): Message<Readonly<Record<K, T>>, W> =>
  arranged(
    inner,
    (value: Readonly<Record<K, T>>) => value[key],
    (read) => ({ [key]: read }) as Readonly<Record<K, T>>,
  );

export const unknown = message<{ readonly reason: string; readonly nextStep: string }, pb.HandoverUnknown>({
  reason: text,
  nextStep: text,
});
