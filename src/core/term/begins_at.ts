import type { Position } from "../log/position.js";
import type { PromoteRequest } from "../messages/nodes.js";

/**
 * Where followers of this promotion may connect meanwhile. Those of a founder log in by roles that its first record creates.
 * A candidate with a partial record would send it on, and followers would report WAL that its timeline does not contain.
 */
export function beginsAt({ founding, partialRecord, position }: PromoteRequest): Position | null {
  return founding || partialRecord === true ? null : position;
}
