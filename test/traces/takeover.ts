/** The script commands `assess` and `takeover`. */

import { receivedCode } from "../../src/core/messages/status_codes.js";
import { statusOf } from "../../src/core/status/status.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

const SUBJECT = "x";
const SLOTS = "slots@";

const STATES = ["unchecked", "unindexed", "guarded", "unguarded"];

export function assess(world: ScriptedCluster, words: readonly string[]): void {
  const codes = words.filter((word) => !world.machines.has(word) && !STATES.includes(word) && !word.startsWith(SLOTS));
  const slotsTerm = words.find((word) => word.startsWith(SLOTS))?.slice(SLOTS.length);
  const assessment = {
    findings: codes.map((code) => ({ code: receivedCode(code), subject: SUBJECT, text: code, next: "repair it" })),
    collations: codes.includes("collation_mismatch") || words.includes("unchecked") ? [] : [SUBJECT],
    unindexed: words.includes("unindexed") ? [SUBJECT] : [],
    isComplete: !words.includes("unchecked"),
    ...(slotsTerm === undefined ? {} : { soleSlotsTerm: Number(slotsTerm) }),
  };
  for (const loop of words.flatMap((word) => world.machines.get(word)?.loop ?? [])) {
    loop.deliver({ kind: "postgres", report: { kind: "takeover_assessed", assessment } });
    if (!words.includes("guarded") && !words.includes("unguarded")) continue;
    const postmasterPid = loop.state.volatile.postgres.postmasterPid ?? 0;
    const settings = { postmasterPid, pending: [], held: [], commitGuard: words.includes("guarded") };
    loop.deliver({ kind: "postgres", report: { kind: "settings_observed", settings } });
  }
  world.settle();
}

export function printTakeover(world: ScriptedCluster): void {
  for (const [id, { loop }] of world.machines) {
    if (loop === null) continue;
    const codes = (statusOf(loop.state).problems ?? []).map(({ code }) => code);
    world.print(`${id}: ${codes.join(", ") || "no problem"}`);
  }
}
