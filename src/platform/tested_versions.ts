/** The versions of other programs that Quorate has been run with: docs/installation/hosts.md#versions */

/** The newest release series of each. Its later patch releases count as tested. */
export const NEWEST_TESTED = { "Node.js": "26", PgBouncer: "1.25", pgBackRest: "2.60" } as const;

/** Compares only as many parts as `series` has: 1.25.2 is equal to 1.25. Negative if `version` is older. */
export function compareVersion(version: string, series: string): number {
  const parts = version.split(".").map((part) => Number.parseInt(part, 10));
  const differences = series.split(".").map((part, i) => (parts[i] ?? 0) - Number(part));
  return differences.find((difference) => difference !== 0) ?? 0;
}

/** Returns a warning, or null if the version is not newer than the tested ones. */
export function untestedVersion(program: keyof typeof NEWEST_TESTED, version: string): string | null {
  const newest = NEWEST_TESTED[program];
  if (compareVersion(version, newest) <= 0) return null;
  return `${program} ${version} is untested: the newest version that Quorate has been run with is ${newest}`;
}
