import type { Interlocks } from "../messages/interlocks.js";

/** Sidecars before 0.3.0 truncate their problems at this number. */
const OLDER_PROBLEMS_MAX = 32;

interface Reported {
  readonly interlocks?: Interlocks | undefined;
  readonly problems?: readonly { readonly code: string }[] | undefined;
}

/** A sidecar before 0.3.0 reports only its problems, which are evidence unless they may have been truncated. */
export function interlocksOf({ interlocks, problems = [] }: Reported): Interlocks {
  if (interlocks !== undefined) return interlocks;
  const reports = (...codes: string[]) =>
    problems.some(({ code }) => codes.includes(code)) || (problems.length < OLDER_PROBLEMS_MAX ? false : undefined);
  return {
    keepsPreviousData: reports("previous_data_kept"),
    isDataSuspect: reports("corrupt_pages", "corrupt_source", "disk_missing", "would_not_start"),
    isMigrating: reports("move_under_way"),
  };
}
