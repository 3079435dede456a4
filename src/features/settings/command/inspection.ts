/** Reads the cluster-wide settings and their history. Works without a leader, too. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import type { SettingsVersion } from "../../../core/messages/cluster_settings.js";
import type { SettingsHistoryJson, SettingsShowJson } from "../../../json_output/settings.js";
import { diffDocuments, documentJson } from "../decide.js";
import { readFileSettings } from "./file_settings.js";
import { unknownVersion } from "./proposers.js";
import { leaderIn, requireStatuses, type Session } from "./session.js";

interface Source {
  readonly node: NodeConfig;
  readonly current: SettingsVersion | null;
}

/** The leader, or else the data node with the newest version. */
async function findSource(session: Session): Promise<Source> {
  const { config, sidecars, warn } = session;
  const responses = await requireStatuses(session);
  const leader = leaderIn(config, responses);
  const responds = ({ id }: NodeConfig) => responses.some((response) => response.id === id && response.status !== null);
  const nodes = leader === undefined ? config.nodes.filter((node) => !node.witness && responds(node)) : [leader.node];
  const replies = await Promise.all(
    nodes.map(async (node) => ({ node, reply: await sidecars.read(node, { limit: 1, upTo: null }) })),
  );
  const [source] = replies
    .flatMap(({ node, reply }) => (reply.ok ? [{ node, current: reply.result.versions[0] ?? null }] : []))
    .sort((a, b) => (b.current?.term ?? 0) - (a.current?.term ?? 0) || versionOf(b) - versionOf(a));
  if (source === undefined) {
    const reasons = replies.flatMap(({ node, reply }) => (reply.ok ? [] : [`${node.id}: ${reply.reason}`]));
    throw unreadable(reasons.join("; ") || "no data node responded");
  }
  if (leader === undefined) warn(`there is no leader; the copy on ${source.node.id} may be outdated or incomplete`);
  return source;
}

const versionOf = ({ current }: Source) => current?.version ?? 0;

function unreadable(detail: string): CommandFailed {
  return new CommandFailed(EXIT.unreachable, "no_sidecar_answered", `could not read the settings: ${detail}`);
}

/** Reads in pages, because one response holds only as many versions as fit into a message. */
async function readVersions({ sidecars }: Session, node: NodeConfig, upTo: number, limit: number) {
  const versions: SettingsVersion[] = [];
  for (let next = upTo; next >= 1 && versions.length < limit;) {
    const reply = await sidecars.read(node, { limit: Math.min(limit - versions.length, next), upTo: next });
    if (!reply.ok) throw unreadable(`${node.id}: ${reply.reason}`);
    const page = reply.result.versions.filter(({ version }) => version <= next);
    versions.push(...page);
    next = (page.at(-1)?.version ?? 0) - 1;
  }
  return versions;
}

/** @param requested null selects the current version. */
export async function showSettings(
  session: Session,
  requested: number | null,
): Promise<Pick<SettingsShowJson, "version" | "confirm_by" | "document">> {
  const source = await findSource(session);
  const [stored = null] =
    requested === null ? [source.current] : await readVersions(session, source.node, requested, 1);
  if (requested !== null && stored?.version !== requested) throw unknownVersion(requested, versionOf(source));
  if (stored !== null) {
    const confirm_by = stored.version === versionOf(source) ? stored.confirmBy : null;
    return { version: stored.version, confirm_by, document: documentJson(stored.document) };
  }
  const { document, differences } = await readFileSettings(session, source.node);
  for (const { text } of differences) session.warn(`the files differ, and that of ${source.node.id} is shown: ${text}`);
  return { version: 0, confirm_by: null, document: documentJson(document) };
}

export async function settingsHistory(session: Session, limit: number): Promise<SettingsHistoryJson["versions"]> {
  const source = await findSource(session);
  // One more version provides the changes of the oldest one.
  const versions = await readVersions(session, source.node, versionOf(source), limit + 1);
  return versions.slice(0, limit).map(({ version, author, reason, createdAt, confirmBy, document }, index) => {
    const previous = versions[index + 1];
    return {
      version,
      author,
      reason,
      created_at: createdAt,
      confirm_by: confirmBy,
      document: documentJson(document),
      changes: previous === undefined ? null : diffDocuments(previous.document, document),
    };
  });
}
