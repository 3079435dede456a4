/** The stored evidence of corrupt pages, and its findings: design/clones.md#corrupt-pages */

import * as z from "zod";
import { reinitHint } from "../../core/hints.js";
import { CORRUPT_PAGES, CORRUPT_SOURCE, type TakeoverFinding } from "../../core/messages/takeover.js";
import { inKubernetes } from "../../platform/deployment.js";

export const EVIDENCE_FILE = "corrupt_pages.json";

export const EVIDENCE = z.object({
  /** Why this node's data is suspect. Null once all of its pages have been verified. */
  cause: z.string().nullable(),
  /** The first corrupt page of each file. */
  pages: z.array(z.object({ file: z.string(), block: z.number() })),
  /** The inode of the last suspect data directory, which `quorate restore --undo` may bring back. */
  directory: z.string().nullable(),
  /** Where the next sidecar continues a scan that has found nothing so far. */
  scanned: z.object({ directory: z.string(), file: z.string() }).optional(),
  /** The time of the last failure in pg_stat_database that has been handled. */
  failedAt: z.string().nullable(),
  /** The corrupt sources of this node's clones that do not report their damage yet. */
  sources: z.array(
    z.object({ node: z.string(), incarnation: z.string().nullable(), text: z.string(), unixMs: z.number() }),
  ),
});
export type Evidence = Readonly<z.infer<typeof EVIDENCE>>;

export const NO_EVIDENCE: Evidence = { cause: null, pages: [], directory: null, failedAt: null, sources: [] };

const FILES_LISTED = 3;
const PROCEDURE = "docs/operations/troubleshooting.md#corrupt-pages";

export function damageFindings(
  { cause, pages, sources }: Evidence,
  self: string,
  isPrimary: boolean,
): TakeoverFinding[] {
  const ofSources: TakeoverFinding[] = sources.map(({ node, text }) => ({
    code: CORRUPT_SOURCE,
    subject: node,
    text: `${node} has corrupt pages: ${text}`,
    next: `repair ${node}, not ${self}, as ${PROCEDURE} describes`,
  }));
  if (cause === null) return ofSources;
  const files = pages.slice(0, FILES_LISTED).map(({ file }) => file);
  const detail =
    files.length === 0
      ? "The sidecar is verifying all pages"
      : `Corrupt files: ${files.join(", ")}${pages.length > files.length ? " and more" : ""}`;
  const reclone = inKubernetes() ? reinitHint(self, true) : reinitHint(self, false, "--from leader");
  const finding: TakeoverFinding = {
    code: CORRUPT_PAGES,
    subject: "",
    text: `${cause}. ${detail}`,
    next: `check that another node can read these relations, and check the storage of ${self}. Then ${isPrimary ? "run quorate switchover, and " : ""}${reclone}`,
    nextIfShared: `no node has an intact copy, so delete no data. Rebuild the damaged relations on the leader, as ${PROCEDURE} describes`,
  };
  return [finding, ...ofSources];
}
