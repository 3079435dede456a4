import { enforcementFor } from "../../../src/core/quorum/enforcement.js";
import type { Leading } from "../../../src/core/state/leading.js";
import type { Machine } from "../world/machine.js";

const before = new WeakMap<Machine, Leading>();

/**
 * Counts why a leader reselected a synchronous_standby_names that is stricter than the policy. Called after every
 * event.
 */
export function markSettings(machine: Machine): void {
  const { world, loop } = machine;
  const leading = loop?.state.volatile.leading;
  if (leading == null || leading.counted === null || !world.config.anyRules) return;
  const last = before.get(machine);
  if (last === leading) return;
  before.set(machine, leading);
  const { counted, senders, rulesInForce, liveIncarnations, stage } = leading;
  const found = enforcementFor(rulesInForce, machine.id, liveIncarnations, counted);
  if (stage !== "established" || !found.ok || found.rule.exact) return;
  world.markOnce("stricter_setting_in_force");
  if (last?.term !== leading.term || last.counted === null || last.counted === counted) return;
  const gone = last.counted.filter((id) => !counted.includes(id));
  if (gone.some((id) => senders[id] === undefined)) world.mark("chosen_anew_after_a_loss");
  if (gone.some((id) => senders[id] !== undefined)) world.mark("chosen_anew_after_a_silence");
  if (gone.length === 0) world.mark("chosen_anew_after_a_return");
}
