import { lookUp } from "../core/look_up.js";
import { PASSWORD_NOT_KNOWN } from "../core/messages/unadopted.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { State } from "../core/state/state.js";
import type { Credentials } from "./ports.js";

/** What travels to this node with `Follow`. A witness replicates, and never logs in as the superuser. */
export function passwordsFor({ volatile }: State, to: NodeId, known: Credentials | null): Credentials | null {
  const isWitness = lookUp(volatile.peers, to)?.status?.witness !== undefined;
  return known === null || !isWitness ? known : { ...known, superuserPassword: PASSWORD_NOT_KNOWN };
}
