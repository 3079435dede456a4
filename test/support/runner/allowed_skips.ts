import { VERSION_REASON } from "./postgres_versions.js";

/** The reasons for which a test does not apply to the versions or the user under test. A missing program is not one. */
const NOT_APPLICABLE: readonly RegExp[] = [
  VERSION_REASON,
  /^the extension packages are those of PostgreSQL 15$/,
  /^root can write anywhere$/,
];

/** Every skip needs a reason. `test:all` accepts only the listed ones, whereas other runs must pass on any machine. */
export function isAllowedSkip(reason: string, isTestAll: boolean): boolean {
  return isTestAll ? NOT_APPLICABLE.some((pattern) => pattern.test(reason)) : reason !== "";
}
