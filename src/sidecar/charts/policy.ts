/**
 * Draws the current fault tolerance: one row per member, and one column per set of nodes that can fail without blocking
 * writes.
 */
import { hasPostgres } from "../../core/status/cluster_state.js";
import { clipText, escapeHtml, svgImage } from "./markup.js";

/** The subset of `quorate status -o json` that the drawing needs. */
export interface PolicyStatus {
  readonly leader: string | null;
  /** `cohort` lists the members. */
  readonly ruleset: { readonly cohort: readonly string[] } | null;
  readonly survives: readonly (readonly string[])[];
  readonly nodes: readonly {
    readonly id: string;
    readonly reachable: boolean;
    readonly voter: boolean;
    readonly labels: Readonly<Record<string, string>>;
    readonly streaming?: boolean | undefined;
    /** Present only for a witness. */
    readonly wal_from?: string | null | undefined;
  }[];
}

const ROW = 38;
const HEAD = 18;
const COLUMN = 24;
/** More columns would leave no space for node names on a phone. */
const COLUMNS_MAX = 6;

/** Returns an empty string if no ruleset is known. */
export function drawPolicy(status: PolicyStatus): string {
  const { leader, ruleset, survives, nodes } = status;
  if (ruleset === null) return "";
  const losses = survives.slice(0, COLUMNS_MAX);
  const rows = ruleset.cohort.map((id, i) => {
    const y = HEAD + i * ROW;
    const state = stateOf(
      id,
      leader,
      nodes.find((node) => node.id === id),
    );
    const caption = `<text y="14">${escapeHtml(id)}</text><text class="small" y="27">${escapeHtml(state.description)}</text>`;
    const markers = losses.map((lost, column) => {
      const x = (column - losses.length) * COLUMN + COLUMN / 2;
      return `<g transform="translate(${x} ${y + 14})">${lost.includes(id) ? TOLERATED_MARKER : ""}</g>`;
    });
    return [
      `<rect class="track" x="0" y="${y}" width="100%" height="${ROW - 6}" rx="4"/>`,
      `<svg x="14" y="${y + 16}" overflow="visible">${ICONS[state.sign]}</svg>`,
      clipText(30, y, ROW, losses.length * COLUMN, caption),
      `<svg x="100%" overflow="visible">${markers.join("")}</svg>`,
    ].join("");
  });
  const columns =
    losses.length === 0
      ? ""
      : '<text class="small" x="100%" y="11" text-anchor="end">nodes checked in one column may fail together</text>';
  return svgImage(HEAD + rows.length * ROW, describeFaultTolerance(status), `${columns}${rows.join("")}`);
}

const TOLERATED_MARKER = '<path class="tolerated" d="M-5 2-1 6 6-3"/>';

const ICONS = {
  leader: '<path class="led" d="M0-9 2.6-3 9-2.6 4 1.6 5.6 8 0 4.4-5.6 8-4 1.6-9-2.6-2.6-3Z"/>',
  replica: '<circle class="stays" r="6"/>',
  inactive: '<circle class="hollow" r="6" stroke-dasharray="3 2"/>',
} as const;

function stateOf(id: string, leader: string | null, node: PolicyStatus["nodes"][number] | undefined) {
  const labelTexts = Object.entries(node?.labels ?? {}).map(([key, value]) => `${key} ${value}`);
  const state = (sign: keyof typeof ICONS, description: string) => ({
    sign,
    description: [description, ...labelTexts].join(", "),
  });
  if (node?.reachable !== true) return state("inactive", "unreachable");
  if (id === leader) return state("leader", "leader");
  if (!node.voter) return state("inactive", "non-voter");
  if (node.streaming === false) return state("inactive", "not streaming");
  return state("replica", hasPostgres(node) ? "streaming standby" : "witness, stores recent WAL only");
}

/** Text equivalent of the columns. */
export function describeFaultTolerance({ leader, survives }: Pick<PolicyStatus, "leader" | "survives">): string {
  if (survives.length === 0 && leader === null)
    return "Writes are already unavailable: no node failure can be tolerated.";
  if (survives.length === 0) return "No further node failure can be tolerated.";
  const sets = survives.map((lost) => lost.join(" and "));
  const more = survives.length > COLUMNS_MAX ? `, or one of ${survives.length - COLUMNS_MAX} other sets` : "";
  return `Tolerated node failures: ${sets.slice(0, COLUMNS_MAX).join(", or ")}${more}.`;
}
