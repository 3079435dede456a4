/** Valid node names, and name conflicts within a cluster. */

/** A node's name as written in the configuration. Validated by `isNodeName`. */
export type NodeId = string;

const NAME = /^[A-Za-z][A-Za-z0-9_.-]{0,39}$/;
/** The names that the earliest versions accept. They reject messages with any other name. */
const PORTABLE_NAME = /^[a-z][a-z0-9-]{0,39}$/;

export function isNodeName(text: string): text is NodeId {
  return NAME.test(text);
}

/** Whether all versions accept this name. */
export function isPortableName(id: NodeId): boolean {
  return PORTABLE_NAME.test(id);
}

/**
 * The name as PostgreSQL distinguishes it, which must be unique within a cluster. `synchronous_standby_names` is
 * case-insensitive, so `db1` would count for `DB1`, and a slot name allows only lower-case letters, digits and `_`.
 */
export function nameInPostgres(id: NodeId): string {
  return id.toLowerCase().replace(/[.-]/g, "_");
}

/** The first of `others` that PostgreSQL could confuse with `id`. */
export function findConflictingName(id: NodeId, others: readonly NodeId[]): NodeId | undefined {
  return others.find((other) => other !== id && nameInPostgres(other) === nameInPostgres(id));
}

export const NAME_CONFLICT_HINT = "use names that differ in more than case, `-`, `_` and `.`";

/** The hint for an invalid node name. */
export const NODE_NAME_HINT = "use at most 40 letters, digits, `-`, `_` and `.`, starting with a letter";
