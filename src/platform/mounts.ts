/**
 * Whether a process can reach a directory, by its mounts. The kernel shows these to every user, unlike its working directory.
 * https://man7.org/linux/man-pages/man5/proc_pid_mountinfo.5.html
 */
import { readFileSync, realpathSync } from "node:fs";
import { relative } from "node:path";

interface Mount {
  readonly id: string;
  readonly device: string;
  /** The directory of the device that is mounted. */
  readonly root: string;
  readonly place: string;
}

/** True: it runs in a container that does not have the directory. False also if nothing tells. */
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

/** @param own the mounts by which this process reaches `path`. */
export function lacks(theirs: string, own: string, path: string): boolean {
  const [their, our] = [parse(theirs), parse(own)];
  const ids = new Set(our.map(({ id }) => id));
  // After a chroot to a folder that is no mount of its own the list lacks the mount of that folder.
  if (!their.some(({ place }) => place === "/") || their.some(({ id }) => ids.has(id))) return false;
  // Of two mounts at one place the later one hides the other.
  const holds = our
    .filter(({ place }) => within(place, path) !== null)
    .reduce<Mount | null>((best, next) => (next.place.length >= (best?.place.length ?? 0) ? next : best), null);
  if (holds === null) return false;
  const onDevice = `${holds.root}/${within(holds.place, path)}`.replace(/\/+/g, "/");
  return !their.some(({ device, root }) => device === holds.device && within(root, onDevice) !== null);
}

/** The way from `folder` to `path`; null: it is not in there. */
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

/** The kernel writes a blank as `\040`. */
function plain(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
}
