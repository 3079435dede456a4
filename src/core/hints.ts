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

/** Joins messages into one, with all facts first and their hints last. */
export function joinMessages(messages: readonly (string | null | undefined)[]): string {
  const parts = messages.flatMap((message) => (message ? [message.replace(/\.$/, "").split(/\.? Hint: /)] : []));
  const facts = parts.map(([fact]) => fact).join("; ");
  return [facts, ...new Set(parts.flatMap(([, ...hints]) => hints))].join(". Hint: ");
}
