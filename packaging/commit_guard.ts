/**
 * Compiles the commit guard for each major version of PostgreSQL (design/releasing.md#the-commit-guard), and the
 * addon that locks memory.
 */

import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { MEMORY_LOCK_ADDON } from "../src/platform/scheduling/memory_lock.js";
import { MODULE_NAME, prebuiltName } from "../src/postgres/commit_guard/location.js";
import { VERSIONS } from "../src/postgres/versions.js";
import { readElf } from "./elf.js";
import { ARCHITECTURES, type Architecture } from "./metadata.js";
import { BuildError, CACHE, isInstalled, ROOT, readText, run, writeFile } from "./tools.js";

/** A release must have a module for each. A later version gets one as soon as its final headers are available. */
export const RELEASE_MAJORS = [15, 16, 17, 18];
const DOWNLOAD_TIMEOUT = "120s";
const LOOK_UP_AGAIN_MS = 24 * 3_600_000;
/** PostgreSQL's headers rely on the last two. */
const COMPILER_FLAGS = ["-O2", "-Wall", "-fPIC", "-D_GNU_SOURCE", "-fno-strict-aliasing", "-fwrapv"];
const LINKER_FLAGS = ["-shared", "-s", "-Wl,-z,relro,-z,now"];

export interface Modules {
  /** Absolute paths, by their path in the application. */
  readonly files: ReadonlyMap<string, string>;
  /** Why modules are absent. */
  readonly omissions: readonly string[];
}

function compilerFor(arch: Architecture): string {
  return process.arch === ARCHITECTURES[arch].node ? "gcc" : `${ARCHITECTURES[arch].rpm}-linux-gnu-gcc`;
}

function requireGlibc(path: string, glibc: string): void {
  const { glibcMinor } = readElf(path);
  if (glibcMinor > Number(glibc.split(".")[1])) throw new BuildError(`the module needs glibc 2.${glibcMinor}`);
}

/** The layout of structures can change until the release, and PostgreSQL would load such a module nevertheless. */
function isFinal(headers: string): boolean {
  const file = "pg_config.h";
  return existsSync(join(headers, file)) && /^#define PG_VERSION "\d+\.\d+[" ]/m.test(readText(headers, file));
}

export class ModuleBuilder {
  /** Without a network, only the first download waits for its timeout. */
  private downloadError: BuildError | null = null;

  constructor(
    private readonly work: string,
    private readonly cache = CACHE,
  ) {}

  /** @param glibc the oldest version that the package supports. */
  build(arch: Architecture, glibc: string, majors = VERSIONS.map(({ major }) => major)): Modules {
    const files = new Map<string, string>();
    const compiler = compilerFor(arch);
    if (!isInstalled(compiler))
      return { files, omissions: [`no commit guard for ${arch}: could not find ${compiler} in PATH`] };
    const omissions: string[] = [];
    for (const major of majors) {
      const path = join(this.work, arch, prebuiltName(major));
      try {
        const headers = this.findHeaders(major);
        if (headers === null) {
          process.stderr.write(`note: no commit guard for PostgreSQL ${major}: could not find its final headers\n`);
          continue;
        }
        this.compile(compiler, headers, path);
        requireGlibc(path, glibc);
        files.set(prebuiltName(major), path);
      } catch (error) {
        if (!(error instanceof BuildError)) throw error;
        omissions.push(`no commit guard for PostgreSQL ${major} on ${arch}: ${error.message}`);
      }
    }
    return { files, omissions };
  }

  addMemoryLock({ files, omissions }: Modules, arch: Architecture, glibc: string): Modules {
    const compiler = compilerFor(arch);
    if (!isInstalled(compiler))
      return { files, omissions: [...omissions, `no memory lock for ${arch}: could not find ${compiler} in PATH`] };
    const path = join(this.work, arch, MEMORY_LOCK_ADDON);
    mkdirSync(dirname(path), { recursive: true });
    // With _GNU_SOURCE, sscanf would need glibc 2.38.
    run(compiler, ["-O2", "-Wall", "-fPIC", ...LINKER_FLAGS, "-o", path, "src/platform/scheduling/memory_lock.c"]);
    requireGlibc(path, glibc);
    return { files: new Map([...files, [MEMORY_LOCK_ADDON, path]]), omissions };
  }

  /** PGXS is of no use here: it needs a complete installation, and selects the compiler of its architecture. */
  private compile(compiler: string, headers: string, path: string): void {
    mkdirSync(dirname(path), { recursive: true });
    // As in commit_guard/Makefile.
    writeFile(join(this.work, "xlocale.h"), "#include <locale.h>\n");
    const includes = ["-isystem", headers, "-idirafter", this.work];
    const anonymous = [ROOT, headers].map((dir) => `-ffile-prefix-map=${dir}=.`);
    const source = `commit_guard/${MODULE_NAME}.c`;
    run(compiler, [...COMPILER_FLAGS, ...LINKER_FLAGS, ...includes, ...anonymous, "-o", path, source]);
  }

  /** Prefers conda-forge's headers to the distribution's. Null for a later version whose final headers neither has. */
  private findHeaders(major: number): string | null {
    const cached = join(this.cache, `postgres-headers-${major}`);
    const isRequired = RELEASE_MAJORS.includes(major);
    if (!existsSync(cached)) {
      if (isRequired) this.downloadError ??= this.download(major, cached);
      else if (this.downloadError === null) this.downloadIfPublished(major, cached);
    }
    const dirs = [cached, `/usr/include/postgresql/${major}/server`, `/usr/pgsql-${major}/include/server`];
    const found = dirs.find((dir) => existsSync(join(dir, "postgres.h")) && isFinal(dir));
    if (found !== undefined || !isRequired) return found ?? null;
    throw this.downloadError ?? new BuildError(`${cached} is incomplete. Hint: delete it.`);
  }

  /** A failed attempt takes several seconds, so it is repeated only once a day. The marker has its error. */
  private downloadIfPublished(major: number, target: string): void {
    const marker = `${target}.unavailable`;
    if (Date.now() - (statSync(marker, { throwIfNoEntry: false })?.mtimeMs ?? 0) < LOOK_UP_AGAIN_MS) return;
    const error = this.download(major, target);
    if (error !== null) writeFile(marker, `${error.message}\n`);
  }

  /** Both architectures have the same type sizes and alignments, so they share the headers. */
  private download(major: number, target: string): BuildError | null {
    mkdirSync(this.cache, { recursive: true });
    const work = mkdtempSync(join(this.cache, "download-"));
    const source = ["--override-channels", "--channel", "conda-forge", "--platform", ARCHITECTURES.amd64.conda];
    const create = ["create", "--yes", "--no-deps", "--always-copy", ...source, "--prefix", join(work, "conda")];
    try {
      run("timeout", [DOWNLOAD_TIMEOUT, "micromamba", ...create, `libpq=${major}`], { CONDA_OVERRIDE_GLIBC: "2.28" });
      const headers = join(work, "conda/include/server");
      if (!isFinal(headers)) return new BuildError(`conda-forge's libpq ${major} has no final server headers`);
      // A concurrent build may have filled the cache meanwhile.
      if (!existsSync(target)) renameSync(headers, target);
      return null;
    } catch (error) {
      if (error instanceof BuildError) return error;
      throw error;
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }
}
