/** Wording that the messages of several modules share. */

/** Precedes each advice to force-remove unreachable nodes, which would create a second primary during a partition. */
export const PARTITION_HINT = "a network partition gives the same status, so check the other hosts for a leader first";

/** For a node that has data, but can neither reach a leader nor take part in an election. */
export function lastCopyHint(node: string): string {
  return (
    `keep this data, and bring the other nodes back online; ${PARTITION_HINT}. If they are permanently lost, run ` +
    `\`quorate force-remove --keep ${node}\`, which shows the possible data loss first. ${snapshotHint(node)}`
  );
}

export function snapshotHint(node: string): string {
  return `If this is a snapshot for tests, give it another cluster name, and run \`quorate open-snapshot ${node}\``;
}

/** For data that a clone must replace. In Kubernetes, the dry run prints the kubectl commands if its checks pass. */
export function reinitHint(node: string, kubernetes: boolean | undefined, ...options: readonly string[]): string {
  const command = [`quorate reinit ${node}`, ...options].join(" ");
  return kubernetes === true
    ? `run \`kubectl exec ${node} -- ${command} --dry-run\`, and follow its hint`
    : `run \`sudo ${command}\` on its host`;
}

/** For unusable data, where the state of the cluster is not available. */
export const RECLONE_HINT =
  "if another node is the leader, run quorate reinit for this node; otherwise keep the data, and see " +
  "docs/operations/disaster-recovery.md";

/**
 * Some released formats have one string for a reason and its hints: `why_not` and the faults from which it is built, and
 * the `message` of a backup failure. Older sidecars send and store nothing else. This is their only decoder.
 */
function decode(message: string): readonly string[] {
  return message.replace(/\.$/, "").split(/\.? Hint: /);
}

/** Only for a message from another process or from a file. An error has the fields `reason` and `hint`. */
export function decodeMessage(message: string): { readonly reason: string; readonly hint: string | undefined } {
  const [reason = "", ...hints] = decode(message);
  return { reason, hint: hints.length === 0 ? undefined : hints.join(". Hint: ") };
}

/** Joins texts in the format of `why_not` into one, with all facts first and their hints last. */
export function joinMessages(messages: readonly (string | null | undefined)[]): string {
  const parts = messages.flatMap((message) => (message ? [decode(message)] : []));
  const facts = parts.map(([fact]) => fact).join("; ");
  return [facts, ...new Set(parts.flatMap(([, ...hints]) => hints))].join(". Hint: ");
}
