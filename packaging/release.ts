/** `npm run release`: builds every file of a release. It publishes nothing. See docs/development/releasing.md */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "@commander-js/extra-typings";
import { ARCHITECTURES, VERSION } from "./metadata.js";
import { BuildError, ROOT, requireTools, run, runMain, userPath, writeFile } from "./tools.js";

const command = new Command("npm run release --")
  .description("Build the packages, the npm tarball, the Ansible role and the images of a tag, with checksums.")
  .requiredOption("--tag <tag>", "the tag of this commit, which must be the version in package.json, with or without v")
  .option("--image <major...>", "build the image for these major versions of PostgreSQL")
  .option("--arch <arch...>", "build the packages only for these architectures")
  .option("--runtimes <dir>", "bundle the official Node.js distributions unpacked in DIR/amd64 and DIR/arm64", userPath)
  .option("--out <dir>", "write to this empty directory (default: release)", userPath)
  .parse();

function checkSource(tag: string): void {
  if (tag !== VERSION && tag !== `v${VERSION}`)
    throw new BuildError(
      `wrong tag: package.json has version ${VERSION}, but the tag is ${tag}. Hint: tag v${VERSION}.`,
    );
  if (!run("git", ["tag", "--points-at", "HEAD"]).split("\n").includes(tag))
    throw new BuildError(`wrong commit: the tag ${tag} does not point to HEAD. Hint: check out the tag.`);
  const changes = run("git", ["status", "--porcelain"]);
  if (changes !== "") throw new BuildError(`the checkout differs from the tag ${tag}:\n${changes.trimEnd()}`);
}

/** Saves the image for `docker load`. */
function buildImage(major: string, out: string): void {
  const image = `quorate:${VERSION}-pg${major}`;
  run("docker", [
    "build",
    "--file",
    "deploy/docker/Dockerfile",
    "--build-arg",
    `POSTGRES=${major}`,
    "--build-arg",
    `QUORATE_BUILD_COMMIT=${run("git", ["rev-parse", "HEAD"]).trim()}`,
    "--tag",
    image,
    ".",
  ]);
  const arch = run("docker", ["image", "inspect", "--format", "{{.Architecture}}", image]).trim();
  const archive = join(out, `quorate-image-${VERSION}-pg${major}-${arch}.tar`);
  run("docker", ["save", "--output", archive, image]);
  run("gzip", ["-1n", archive]);
}

function writeChecksums(out: string): void {
  const sha256 = (name: string) =>
    createHash("sha256")
      .update(readFileSync(join(out, name)))
      .digest("hex");
  const lines = readdirSync(out)
    .sort()
    .map((name) => `${sha256(name)}  ${name}\n`);
  writeFile(join(out, "SHA256SUMS"), lines.join(""));
  process.stdout.write(lines.join(""));
}

runMain(() => {
  const {
    tag,
    image: majors = [],
    arch = Object.keys(ARCHITECTURES),
    runtimes,
    out = join(ROOT, "release"),
  } = command.opts();
  const invalid = majors.find((major) => !/^\d+$/.test(major));
  if (invalid !== undefined) throw new BuildError(`invalid --image: ${invalid} is not a major version of PostgreSQL.`);
  requireTools(majors.length > 0 ? ["git", "docker", "gzip"] : ["git"]);
  checkSource(tag);
  if (existsSync(out) && readdirSync(out).length > 0)
    throw new BuildError(`the directory ${out} is not empty. Hint: delete its files, or pass another one with --out.`);

  for (const name of arch) {
    const runtime = runtimes === undefined ? [] : ["--runtime", join(runtimes, name)];
    run("npm", ["run", "-s", "package", "--", "--out", out, "--arch", name, ...runtime]);
  }
  run("npm", ["pack", "--silent", "--pack-destination", out]);
  // The npm tarball has its own list, because it also contains the dependencies that dist does not use.
  const sbom = run("npm", ["sbom", "--sbom-format=cyclonedx", "--package-lock-only", "--omit=dev", "--omit=optional"]);
  writeFile(join(out, `quorate-${VERSION}-npm.cdx.json`), sbom);
  const role = `quorate-ansible-${VERSION}`;
  run("git", ["archive", `--prefix=${role}/`, `--output=${join(out, `${role}.tar.gz`)}`, "HEAD:deploy/ansible"]);
  for (const major of majors) buildImage(major, out);
  writeChecksums(out);
});
