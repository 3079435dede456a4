/** `npm run package`: builds the .deb, the .rpm and the tarball. See design/releasing.md */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { Command, InvalidArgumentError } from "@commander-js/extra-typings";
import { buildApplication } from "./application.js";
import { ModuleBuilder } from "./commit_guard.js";
import { billOfMaterials } from "./components.js";
import { buildDeb } from "./deb.js";
import { ARCHITECTURES, type Architecture, NODE_VERSION, sourceDate, VERSION } from "./metadata.js";
import { buildRpm } from "./rpm.js";
import { condaRuntime, condaRuntimeDir, officialRuntime } from "./runtime.js";
import { buildTarball } from "./tarball.js";
import { BuildError, CACHE, ROOT, requireTools, runMain, userPath, writeFile } from "./tools.js";

const FORMATS = {
  deb: { build: buildDeb, tools: ["dpkg-deb"] },
  rpm: { build: buildRpm, tools: ["rpmbuild"] },
  tar: { build: buildTarball, tools: ["tar", "gzip"] },
} as const;
type Format = keyof typeof FORMATS;

const keysOf = <Key extends string>(record: Record<Key, unknown>) => Object.keys(record) as Key[];

function collect<Key extends string>(choices: Record<Key, unknown>) {
  return (value: string, previous: Key[] = []): Key[] => {
    const choice = keysOf(choices).find((key) => key === value);
    if (choice === undefined) throw new InvalidArgumentError(`Use one of: ${keysOf(choices).join(", ")}.`);
    return [...new Set([...previous, choice])];
  };
}

function matching(pattern: RegExp, expected: string) {
  return (value: string): string => {
    if (!pattern.test(value)) throw new InvalidArgumentError(`Use ${expected}.`);
    return value;
  };
}

const options = new Command("npm run package --")
  .description("Build packages that include their own Node.js runtime, and print their paths.")
  .option("--arch <arch>", "build for amd64 or arm64; repeatable (default: both)", collect<Architecture>(ARCHITECTURES))
  .option("--format <format>", "build deb, rpm or tar; repeatable (default: all)", collect<Format>(FORMATS))
  .option("--out <dir>", "write to this directory (default: release)", userPath)
  .option("--release <n>", "set the package revision", matching(/^[1-9]\d{0,8}$/, "a positive integer"), "1")
  .option(
    "--runtime <dir>",
    "bundle this unpacked official Node.js distribution instead of conda-forge's build",
    userPath,
  )
  .option(
    "--node-version <version>",
    "bundle another Node.js version",
    matching(/^\d+\.\d+\.\d+$/, "X.Y.Z"),
    NODE_VERSION,
  )
  .option("--require-commit-guard", "fail if a module of the commit guard cannot be built, instead of omitting it")
  .parse()
  .opts();

/** A file appears under its name only when it is complete. */
function publish(path: string, out: string): void {
  const target = join(out, basename(path));
  copyFileSync(path, `${target}.partial`);
  renameSync(`${target}.partial`, target);
  process.stdout.write(`${target}\n`);
}

runMain(() => {
  const {
    arch: archs = keysOf(ARCHITECTURES),
    format: formats = keysOf(FORMATS),
    out = join(ROOT, "release"),
  } = options;
  const { runtime: runtimeDir, nodeVersion } = options;
  if (runtimeDir !== undefined && archs.length > 1)
    throw new BuildError("--runtime provides the runtime of one architecture. Hint: name it with --arch.");
  const mustDownload =
    runtimeDir === undefined && archs.some((arch) => !existsSync(condaRuntimeDir(arch, nodeVersion)));
  requireTools([
    "readelf",
    ...formats.flatMap((format) => FORMATS[format].tools),
    ...(mustDownload ? (["micromamba"] as const) : []),
  ]);
  const targets = archs.map((arch) => ({
    arch,
    runtime:
      runtimeDir === undefined
        ? condaRuntime(arch, nodeVersion)
        : officialRuntime(runtimeDir, arch, Number.parseInt(nodeVersion, 10)),
  }));

  for (const dir of [out, CACHE]) mkdirSync(dir, { recursive: true });
  const work = mkdtempSync(join(CACHE, "build-"));
  try {
    const application = buildApplication(join(work, "application"));
    const date = sourceDate();
    const builder = new ModuleBuilder(join(work, "modules"));
    for (const { arch, runtime } of targets) {
      const modules = builder.addMemoryLock(builder.build(arch, runtime.glibc), arch, runtime.glibc);
      if (options.requireCommitGuard && modules.omissions.length > 0)
        throw new BuildError(modules.omissions.join("\n"));
      for (const omission of modules.omissions) process.stderr.write(`warning: ${omission}\n`);
      const build = { arch, runtime, modules, application, date, release: Number(options.release) };
      for (const format of formats) publish(FORMATS[format].build(build, join(work, `${format}-${arch}`)), out);
      const sbom = join(work, `quorate-${VERSION}-linux-${arch}.cdx.json`);
      writeFile(sbom, billOfMaterials([...runtime.components, ...application.components], arch, date));
      publish(sbom, out);
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
});
