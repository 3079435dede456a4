/**
 * Determines from a process's mounts whether it can access a directory. Unlike its working directory, its mounts are
 * visible to every user. https://man7.org/linux/man-pages/man5/proc_pid_mountinfo.5.html
 */
import { readFileSync, realpathSync } from "node:fs";
import { relative } from "node:path";

interface Mount {
  readonly id: string;
  readonly device: string;
  /** The directory on the device that forms the root of this mount. */
  readonly root: string;
  readonly mountPoint: string;
}

/** Whether the process runs in a container that does not mount the directory. False if this cannot be determined. */
export function isHiddenFromProcess(pid: number, directory: string): boolean {
  try {
    return isMissingFromMounts(readMountinfo(pid), readMountinfo("self"), realpathSync(directory));
  } catch {
    return false;
  }
}

function readMountinfo(pid: number | "self"): string {
  return readFileSync(`/proc/${pid}/mountinfo`, "utf8");
}

/**
 * Whether no mount in `theirMountinfo` exposes `path`.
 * @param ownMountinfo the mountinfo through which this process accesses `path`.
 */
export function isMissingFromMounts(theirMountinfo: string, ownMountinfo: string, path: string): boolean {
  const [theirMounts, ownMounts] = [parse(theirMountinfo), parse(ownMountinfo)];
  const ids = new Set(ownMounts.map(({ id }) => id));
  // After a chroot to a directory that is not a mount point, mountinfo omits the mount that contains it.
  if (!theirMounts.some(({ mountPoint }) => mountPoint === "/") || theirMounts.some(({ id }) => ids.has(id)))
    return false;
  // Of two mounts at the same mount point, the later one hides the earlier one.
  const containing = ownMounts
    .filter(({ mountPoint }) => relativeWithin(mountPoint, path) !== null)
    .reduce<Mount | null>(
      (best, next) => (next.mountPoint.length >= (best?.mountPoint.length ?? 0) ? next : best),
      null,
    );
  if (containing === null) return false;
  const onDevice = `${containing.root}/${relativeWithin(containing.mountPoint, path)}`.replace(/\/+/g, "/");
  return !theirMounts.some(
    ({ device, root }) => device === containing.device && relativeWithin(root, onDevice) !== null,
  );
}

/** Returns `path` relative to `directory`, or null if it is outside. */
function relativeWithin(directory: string, path: string): string | null {
  const relativePath = relative(directory, path);
  return relativePath === ".." || relativePath.startsWith("../") ? null : relativePath;
}

function parse(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const [id, , device, root, mountPoint] = line.split(" ");
    if (!id || !device || root === undefined || mountPoint === undefined) return [];
    return [{ id, device, root: unescapePath(root), mountPoint: unescapePath(mountPoint) }];
  });
}

/** The kernel escapes a space as `\040`. */
function unescapePath(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
}
