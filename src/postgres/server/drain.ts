import { access } from "node:fs/promises";
import { socketFile } from "../session/socket_dir.js";
import { type ShutOptions, shutDoor } from "./doors.js";

/** Sessions whose commit is in the leader's log and waits for its quorum. */
const SYNC_WAITERS = "select pid from pg_stat_activity where wait_event_type = 'IPC' and wait_event = 'SyncRep'";

/**
 * Shuts the door of a leader that hands over. Followers stream on. A session whose commit waits for its quorum is ended
 * only when the commit has it: ended before, the session would stop waiting and show its row. If a commit begins to
 * wait between the look and the signal, its row shows a moment early, and only to sessions that are being ended too.
 *
 * If a cleaner has removed the socket, no probe can prove the door shut. Then this rejects with the door still open, and
 * the election begins at once instead of at the deadline.
 */
export async function drain(options: Omit<ShutOptions, "waitingForQuorum" | "walsenders">): Promise<void> {
  const { host, port } = options.target;
  if (host.startsWith("/")) await access(socketFile(host, port));
  const waitingForQuorum = async () => {
    const rows = await options.session.query<{ pid: number }>(SYNC_WAITERS);
    return new Set(rows.map(({ pid }) => pid));
  };
  await shutDoor({ ...options, waitingForQuorum, walsenders: "keep" });
}
