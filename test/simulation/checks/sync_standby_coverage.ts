import { enforcementFor } from "../../../src/core/quorum/enforcement.js";
import type { Leading } from "../../../src/core/state/leading.js";
import type { Machine } from "../world/machine.js";

const previousLeading = new WeakMap<Machine, Leading>();

/**
 * Counts why a leader reselected a synchronous_standby_names that is stricter than the policy. Called after every
 * event.
 */
export function markSettings(machine: Machine): void {
  const { world, loop } = machine;
  const leading = loop?.state.volatile.leading;
  if (leading == null || leading.counted === null || !world.config.anyRules) return;
  const last = previousLeading.get(machine);
  if (last === leading) return;
  previousLeading.set(machine, leading);
  const { counted, senders, effectiveRulesets, liveIncarnations, stage } = leading;
  const enforcement = enforcementFor(effectiveRulesets, machine.id, liveIncarnations, counted);
  if (stage !== "established" || !enforcement.ok || enforcement.rule.exact) return;
  world.markOnce("stricter_setting_in_effect");
  if (last?.term !== leading.term || last.counted === null || last.counted === counted) return;
  const removed = last.counted.filter((id) => !counted.includes(id));
  if (removed.some((id) => senders[id] === undefined)) world.mark("reselected_after_a_loss");
  if (removed.some((id) => senders[id] !== undefined)) world.mark("reselected_after_a_silence");
  if (removed.length === 0) world.mark("reselected_after_a_return");
}
