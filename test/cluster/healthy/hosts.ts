/** Gives each node its own PostgreSQL libraries and C library version, as if it ran on a host of its own. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, readdir, rm, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { firstSkip, NEEDS_LINUX, NEEDS_ROOT, skipUnless } from "../../support/runner/skip.js";
import { clusterBinaries } from "../harness/binaries.js";
import type { TestCluster } from "../harness/cluster.js";
import { wrapSidecar } from "../harness/private_disks.js";
import { canCreateMountNamespace } from "../harness/private_dns.js";

const LOCALES = "/usr/lib/locale";
/** A copy of C.utf8 under a name for which PostgreSQL records a version. */
export const LOCALE = "en_US.utf8";

export const NEEDS_HOSTS = firstSkip(
  NEEDS_ROOT,
  NEEDS_LINUX,
  skipUnless(await canCreateMountNamespace(), "needs mount namespaces"),
  skipUnless(spawnSync("gcc", ["--version"]).status === 0, "needs gcc"),
  skipUnless(existsSync(join(LOCALES, "C.utf8")), "needs glibc with the locale C.utf8"),
);

/** A C library of another version, which sorts in reverse. */
const NEW_LIBC = `
#include <string.h>
const char *gnu_get_libc_version(void) { return "2.99"; }
int strcoll(const char *a, const char *b) { return strcmp(b, a); }
int strcoll_l(const char *a, const char *b, locale_t locale) { return strcmp(b, a); }`;

export class Hosts {
  private constructor(
    private readonly cluster: TestCluster,
    private readonly libdir: string,
  ) {}

  /** Affects only sidecars that are started afterwards. */
  static async create(cluster: TestCluster): Promise<Hosts> {
    const hosts = new Hosts(cluster, await findLibdir());
    await mkdir(hosts.path("installed"), { recursive: true });
    for (const name of ["C.utf8", LOCALE])
      await cp(join(LOCALES, "C.utf8"), hosts.path("locales", name), { recursive: true });
    execFileSync("gcc", ["-shared", "-fPIC", "-xc", "-", "-o", hosts.path("libc.so")], { input: NEW_LIBC });
    for (const id of cluster.ids) {
      await mkdir(hosts.path(id));
      for (const file of await readdir(hosts.libdir)) await hosts.install(id, file);
      await hosts.setLibc(id, "old");
    }
    return hosts;
  }

  async install(id: string, file: string): Promise<void> {
    await symlink(this.path("installed", file), this.path(id, file));
  }

  async remove(id: string, file: string): Promise<void> {
    await rm(this.path(id, file));
  }

  /** Takes effect when the node next starts. */
  async setLibc(id: string, version: "old" | "new"): Promise<void> {
    const mounts = [
      [this.libdir, this.path("installed")],
      [this.path(id), this.libdir],
      [this.path("locales"), LOCALES],
    ] as const;
    // The sidecar passes LD_PRELOAD to PostgreSQL only together with the variables of nss_wrapper.
    const preload = {
      LD_PRELOAD: this.path("libc.so"),
      NSS_WRAPPER_PASSWD: "/etc/passwd",
      NSS_WRAPPER_GROUP: "/etc/group",
    };
    await wrapSidecar(this.cluster, id, mounts, version === "new" ? preload : {});
  }

  private path(...parts: readonly string[]): string {
    return join(this.cluster.home.dir, "hosts", ...parts);
  }
}

/** Not every package has pg_config. */
async function findLibdir(): Promise<string> {
  const lib = join(dirname((await clusterBinaries()).binDir), "lib");
  const libdir = [join(lib, "postgresql"), lib].find((dir) => existsSync(join(dir, "pg_trgm.so")));
  if (libdir === undefined) throw new Error(`could not find pg_trgm.so in ${lib}`);
  return libdir;
}
