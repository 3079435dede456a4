import type { PreparationJson } from "../../../json_output/restored_copy.js";
import { formatDuration } from "../../../platform/format.js";

const PHASES: Readonly<Record<PreparationJson["phase"], string>> = {
  searching: "searching the WAL archive",
  restoring: "restoring the base backup",
  replaying: "replaying WAL",
  checking: "checking the copy",
};

/** `replaying WAL, 40 %, about 3 min left`. */
export function describePreparation({ phase, percent, remaining_seconds: seconds, error }: PreparationJson): string {
  if (error !== null) return `failed: ${error.message}`;
  const left = seconds === null ? [] : [`about ${formatDuration(seconds * 1000)} left`];
  return [PHASES[phase], ...(percent === null ? [] : [`${percent} %`]), ...left].join(", ");
}
