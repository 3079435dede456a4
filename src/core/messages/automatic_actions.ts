/** What nodes exchange about their disruptive actions: design/detection.md#backoff-of-automatic-actions */

import type { NodeId } from "../ruleset/ruleset.js";

export interface ActionRecord {
  /** A `Fault`. A later version may send others. */
  readonly fault: string;
  /** Null for a fault of the leader, which can return on its successor. */
  readonly node: NodeId | null;
  /** The actions since the fault began. 0 after it has ended, or an operator has reset it. */
  readonly count: number;
  /** Raised by each change. The highest one is current. */
  readonly version: number;
}
