/** The releases of Quorate. Tests run only the last one; of the others they open what it stored. */
import { join } from "node:path";
import type { TestOptions } from "vitest";
import { skipUnless } from "../../support/runner/skip.js";
import { buildCommit, hasCommit } from "./release_build.js";

/** The commit of each release, oldest first. Three builds have the version 0.1.0. */
export const RELEASES = {
  "0.1.0-a56dacf": "a56dacf",
  "0.1.0-af13072": "af13072",
  "0.1.0-ae7a391f": "ae7a391f",
  "0.2.0": "0ae1c980",
  "0.3.0": "ec86a2eb",
  "0.4.0": "f9681936",
  "0.5.0": "8909ff55",
  "0.6.0": "807b19bb",
  "0.7.0": "ea7d7be66",
  "0.8.0": "ad5addc4e",
  "0.9.0": "1671d3837",
} as const;
export type Release = keyof typeof RELEASES;
export const RELEASE_NAMES = Object.keys(RELEASES) as readonly Release[];

export function isSince(release: Release, first: Release): boolean {
  return RELEASE_NAMES.indexOf(release) >= RELEASE_NAMES.indexOf(first);
}

/** The release from which a cluster upgrades node by node. */
export const LAST_RELEASE: Release = "0.8.0";
export const LAST_RELEASE_COMMIT = RELEASES[LAST_RELEASE];

export async function needsLastRelease(): Promise<TestOptions> {
  const reason = `the git history lacks release ${LAST_RELEASE} (git fetch --unshallow)`;
  return skipUnless(await hasCommit(LAST_RELEASE_COMMIT), reason);
}

/** @returns the `quorate` command of the last release. */
export async function buildLastRelease(): Promise<string> {
  return join(await buildCommit(LAST_RELEASE_COMMIT), "bin", "quorate.js");
}
