/**
 * Each read of a socket gets new memory, and V8 frees it only once some 32 MB are dead. The process never gives that back, and a
 * witness would stay twice as large as an idle sidecar. So it has the young objects collected more often, in well under a millisecond.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const EVERY_BYTES = 2 ** 20;

type Collect = (how: { readonly type: "minor" }) => void;

let collect: Collect | null = null;
let since = 0;

/** So many bytes more have passed through buffers that are dead now. */
export function passed(bytes: number): void {
  since += bytes;
  if (since < EVERY_BYTES) return;
  since = 0;
  if (collect === null) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
  }
  collect({ type: "minor" });
}
