/** Wording that the messages of several modules share. */

/** Precedes each advice to force-remove unreachable nodes, which would create a second primary during a partition. */
export const PARTITION_HINT = "a network partition gives the same status, so check the other hosts for a leader first";

/** For a node that has data, but can neither reach a leader nor take part in an election. */
export function lastCopyHint(node: string): string {
  return (
    `keep this data, and bring the other nodes back online; ${PARTITION_HINT}. If they are permanently lost, run ` +
    `\`quorate force-remove --keep ${node}\`, which shows the possible data loss first`
  );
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

/** Joins messages into one, with all facts first and their hints last. */
export function joinMessages(messages: readonly (string | null | undefined)[]): string {
  const parts = messages.flatMap((message) => (message ? [message.replace(/\.$/, "").split(/\.? Hint: /)] : []));
  const facts = parts.map(([fact]) => fact).join("; ");
  return [facts, ...new Set(parts.flatMap(([, ...hints]) => hints))].join(". Hint: ");
}
