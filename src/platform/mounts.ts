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
  readonly place: string;
}

/** Whether the process runs in a container that does not mount the directory. False if this cannot be determined. */
export function isShutOut(pid: number, directory: string): boolean {
  try {
    return lacks(mountsOf(pid), mountsOf("self"), realpathSync(directory));
  } catch {
    return false;
  }
}

function mountsOf(pid: number | "self"): string {
  return readFileSync(`/proc/${pid}/mountinfo`, "utf8");
}

/** Whether no mount in `theirs` exposes `path`. @param own the mountinfo through which this process accesses `path`. */
export function lacks(theirs: string, own: string, path: string): boolean {
  const [their, our] = [parse(theirs), parse(own)];
  const ids = new Set(our.map(({ id }) => id));
  // After a chroot to a directory that is not a mount point, mountinfo omits the mount that contains it.
  if (!their.some(({ place }) => place === "/") || their.some(({ id }) => ids.has(id))) return false;
  // Of two mounts at the same mount point, the later one hides the earlier one.
  const holds = our
    .filter(({ place }) => within(place, path) !== null)
    .reduce<Mount | null>((best, next) => (next.place.length >= (best?.place.length ?? 0) ? next : best), null);
  if (holds === null) return false;
  const onDevice = `${holds.root}/${within(holds.place, path)}`.replace(/\/+/g, "/");
  return !their.some(({ device, root }) => device === holds.device && within(root, onDevice) !== null);
}

/** Returns `path` relative to `folder`, or null if it is outside. */
function within(folder: string, path: string): string | null {
  const way = relative(folder, path);
  return way === ".." || way.startsWith("../") ? null : way;
}

function parse(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const [id, , device, root, place] = line.split(" ");
    if (!id || !device || root === undefined || place === undefined) return [];
    return [{ id, device, root: plain(root), place: plain(place) }];
  });
}

/** The kernel escapes a space as `\040`. */
function plain(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
}
