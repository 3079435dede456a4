import { execFileSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";

/**
 * Covers a directory with a FUSE file system that never responds, like that of a dead NFS server. Requires root and
 * /dev/fuse. Returns a function that fails the waiting calls and removes the mount.
 */
export function hangDirectory(path: string): () => void {
  const device = openSync("/dev/fuse", "r+");
  const options = "fd=3,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions";
  execFileSync("mount", ["--internal-only", "--no-canonicalize", "-t", "fuse", "-o", options, "hung", path], {
    stdio: ["ignore", "ignore", "inherit", device],
  });
  let isMounted = true;
  return () => {
    if (!isMounted) return;
    isMounted = false;
    closeSync(device);
    execFileSync("umount", ["--lazy", "--internal-only", "--no-canonicalize", path]);
  };
}
