/** Builds a clone from a directory on this node, such as a restored copy, by appending the leader's WAL to it. */
import type { Position } from "../../core/wal/position.js";
import { truncateWal } from "../data_directory/truncate_wal.js";
import type { BuildContext, BuiltClone } from "./built_clone.js";
import { appendLeaderWal, checkContained, type LeaderState, readWalEnd } from "./leader_wal.js";

/** A directory that may become this node's data. A clone never moves or deletes it before the swap. */
export interface LocalCopy {
  /** For messages, such as "the restored copy". */
  readonly name: string;
  readonly dir: string;
  /**
   * Where its replay has ended. Later WAL is dispensable and is removed. If null, the directory is used only if the
   * leader's history contains all of its WAL.
   */
  readonly endsAt: Position | null;
  /** Stops its server, and keeps others from starting or removing the directory until `release`. */
  take(): Promise<void>;
  /** @param swapped whether the directory has become the node's data. */
  release(swapped: boolean): Promise<void>;
}

export async function cloneFromLocalCopy(
  copy: LocalCopy,
  state: LeaderState,
  { leader, user, onProgress }: BuildContext,
): Promise<BuiltClone> {
  const { dir, endsAt, name } = copy;
  await copy.take();
  let isChanged = false;
  const discard = async () => {
    try {
      // The leader may never be established, and the copy must remain what its marker describes.
      if (isChanged && endsAt !== null) await truncateWal(dir, endsAt, user);
    } finally {
      await copy.release(false);
    }
  };
  try {
    const end = endsAt ?? (await readWalEnd(dir));
    await checkContained(dir, end, state);
    if (endsAt !== null) await truncateWal(dir, endsAt, user);
    isChanged = true;
    const position = await appendLeaderWal(leader, {
      dataDir: dir,
      user,
      end,
      onProgress: (bytes, totalBytes) => onProgress({ origin: name, phase: "copying", bytes, totalBytes }),
    });
    return { kind: "local", dir, position, discard, release: (swapped) => copy.release(swapped) };
  } catch (error) {
    await discard();
    throw error;
  }
}
