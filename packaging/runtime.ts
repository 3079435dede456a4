/** Prepares the private Node.js runtime: the node binary and the shared libraries that it loads. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { readElf } from "./elf.js";
import { ARCHITECTURES, type Architecture, type Component } from "./metadata.js";
import { BuildError, CACHE, ROOT, readJson, readText, run, writeFile } from "./tools.js";

export interface Runtime {
  /** The directory that `files` are relative to. */
  readonly dir: string;
  readonly files: readonly string[];
  readonly components: readonly Component[];
  /** The oldest glibc that can run it. */
  readonly glibc: string;
  /** The packages that the host must provide besides glibc. */
  readonly requires: readonly { readonly deb: string; readonly rpm: string }[];
}

/**
 * OpenSSL loads its configuration and providers from the prefix that is compiled into it, and the sidecar starts as
 * root. No package creates this directory, and only root can.
 */
export const COMPILED_PREFIX = "/usr/lib/quorate/runtime";
/** Makes the solver choose builds that run on RHEL 8, whatever the build machine has. */
const OLDEST_GLIBC = "2.28";
const GLIBC_LIBRARY = /^(lib(c|m|dl|rt|pthread|util)\.so|ld-linux)/;
const HOST_LIBRARIES = new Map([
  ["libstdc++.so.6", { deb: "libstdc++6", rpm: "libstdc++" }],
  ["libgcc_s.so.1", { deb: "libgcc-s1 | libgcc1", rpm: "libgcc" }],
  ["libatomic.so.1", { deb: "libatomic1", rpm: "libatomic" }],
]);
/** conda-forge's GCC libraries contain only the exception to this license. The paths are Debian's and Fedora's. */
const GPL_3_PATHS = ["/usr/share/common-licenses/GPL-3", "/usr/share/licenses/bash/COPYING"];

/** Follows the dependencies of bin/node. Libraries in `dir`/lib are bundled if a relative RPATH finds them. */
function resolveLibraries(dir: string, arch: Architecture): Omit<Runtime, "components"> {
  const files = new Set(["bin/node"]);
  const requires = new Set<Runtime["requires"][number]>();
  let glibcMinor = 0;
  for (const file of files) {
    const path = join(dir, file);
    const elf = readElf(path);
    if (elf.machine !== ARCHITECTURES[arch].elf)
      throw new BuildError(`wrong architecture: ${path} is for ${elf.machine}, not for ${arch}. Hint: check --arch.`);
    const outside = elf.searchPath.find((entry) => !/^\$ORIGIN(\/\.|\/lib|\/\.\.\/lib)?\/?$/.test(entry));
    if (outside !== undefined) throw new BuildError(`unsafe RPATH: ${path} would load libraries from "${outside}"`);
    glibcMinor = Math.max(glibcMinor, elf.glibcMinor);
    for (const name of elf.needed.filter((needed) => !GLIBC_LIBRARY.test(needed))) {
      const host = HOST_LIBRARIES.get(name);
      if (elf.searchPath.length > 0 && existsSync(join(dir, "lib", name))) files.add(`lib/${name}`);
      else if (host !== undefined) requires.add(host);
      else throw new BuildError(`missing library: ${path} needs ${name}, which is not part of the runtime`);
    }
  }
  return { dir, files: [...files], glibc: `2.${glibcMinor}`, requires: [...requires] };
}

/** An unpacked distribution from the Node.js project, whose LICENSE covers the libraries that are linked into it. */
export function officialRuntime(dir: string, arch: Architecture, major: number): Runtime {
  const header = "include/node/node_version.h";
  for (const file of ["bin/node", header, "LICENSE"])
    if (!existsSync(join(dir, file)))
      throw new BuildError(
        `invalid --runtime: ${join(dir, file)} is missing. Hint: unpack a Node.js distribution for Linux.`,
      );
  const version = ["MAJOR", "MINOR", "PATCH"]
    .map((part) => new RegExp(`#define NODE_${part}_VERSION (\\d+)`).exec(readText(dir, header))?.[1])
    .join(".");
  if (!version.startsWith(`${major}.`))
    throw new BuildError(`wrong Node.js version: ${dir} contains ${version}, but the packages need ${major}.`);
  const libraries = resolveLibraries(dir, arch);
  if (libraries.files.length > 1)
    throw new BuildError(`invalid --runtime: ${dir} has its own shared libraries, unlike an official distribution.`);
  const node = { name: "nodejs", version, license: "MIT", purl: `pkg:generic/nodejs@${version}` };
  return { ...libraries, components: [{ ...node, licenseText: readText(dir, "LICENSE") }] };
}

interface CondaPackage {
  readonly name: string;
  readonly version: string;
  readonly build: string;
  readonly subdir: string;
  readonly license: string;
  readonly files: readonly string[];
  readonly extracted_package_dir: string;
}

function condaComponent(prefix: string, conda: CondaPackage): Component {
  const { name, version, build, subdir, license } = conda;
  const licenseDir = join(conda.extracted_package_dir, "info/licenses");
  const declared = existsSync(licenseDir) ? readdirSync(licenseDir, { recursive: true, encoding: "utf8" }) : [];
  const paths = [
    ...declared.sort().map((file) => join(licenseDir, file)),
    ...conda.files.filter((file) => file.startsWith("share/licenses/")).map((file) => join(prefix, file)),
  ].filter((path) => statSync(path).isFile());
  if (license.startsWith("GPL-3.0")) {
    const gpl = GPL_3_PATHS.find((path) => existsSync(path));
    if (gpl === undefined) throw new BuildError(`could not find the license of ${name} in ${GPL_3_PATHS.join(" or ")}`);
    paths.push(gpl);
  }
  // SQLite is in the public domain, which SPDX calls "blessing".
  if (paths.length === 0 && license !== "blessing") throw new BuildError(`could not find the license of ${name}`);
  const purl = `pkg:conda/${name}@${version}?build=${build}&channel=conda-forge&subdir=${subdir}`;
  return { name, version, license, purl, licenseText: paths.map((path) => readText(path)).join("\n") };
}

/** The cache entry's name covers the code that fills it, so that a change to that code takes effect. */
export function condaRuntimeDir(arch: Architecture, version: string): string {
  const code = ["runtime.ts", "elf.ts"].map((name) => readText(ROOT, "packaging", name)).join();
  return join(CACHE, `node-${version}-${arch}-${createHash("sha256").update(code).digest("hex").slice(0, 8)}`);
}

/** conda-forge's build of Node.js, downloaded on first use. */
export function condaRuntime(arch: Architecture, version: string): Runtime {
  const dir = condaRuntimeDir(arch, version);
  if (!existsSync(dir)) {
    mkdirSync(CACHE, { recursive: true });
    const work = mkdtempSync(join(CACHE, "download-"));
    try {
      download(work, arch, version);
      // A concurrent build may have filled the cache meanwhile.
      if (!existsSync(dir)) renameSync(join(work, "runtime"), dir);
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }
  return { ...readJson<Runtime>(dir, "runtime.json"), dir };
}

function download(work: string, arch: Architecture, version: string): void {
  const prefix = join(work, "conda");
  const source = ["--override-channels", "--channel", "conda-forge", "--platform", ARCHITECTURES[arch].conda];
  const target = ["--prefix", prefix, "--relocate-prefix", COMPILED_PREFIX];
  // Not --quiet, which also hides why a version cannot be installed.
  run("micromamba", ["create", "--yes", ...source, ...target, `nodejs==${version}`], {
    CONDA_OVERRIDE_GLIBC: OLDEST_GLIBC,
  });
  const libraries = resolveLibraries(prefix, arch);
  for (const file of libraries.files) writeFile(join(work, "runtime", file), readFileSync(join(prefix, file)));
  const components = readdirSync(join(prefix, "conda-meta"))
    .filter((name) => name.endsWith(".json"))
    .map((name) => readJson<CondaPackage>(prefix, "conda-meta", name))
    .filter(({ files }) => libraries.files.some((file) => files.includes(file)))
    .map((conda) => condaComponent(prefix, conda));
  writeFile(join(work, "runtime/runtime.json"), JSON.stringify({ ...libraries, components }));
}
