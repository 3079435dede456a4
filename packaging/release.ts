/** `npm run release`: builds every file of a release, or publishes its images and chart. See design/releasing.md */
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Command } from "@commander-js/extra-typings";
import { writeChecksums } from "./checksums.js";
import { ARCHITECTURES, VERSION } from "./metadata.js";
import { buildArguments, buildChart, buildImage, copyImages, LOCAL_NAME, publish, publishedName } from "./oci.js";
import { BuildError, ROOT, requireTools, run, runMain, userPath, writeFile } from "./tools.js";

const command = new Command("npm run release --")
  .description(
    "Build the packages, the npm tarball, the Ansible role, the chart and the images of a tag, with checksums.",
  )
  .requiredOption("--tag <tag>", "the tag of this commit, which must be the version in package.json, with or without v")
  .option("--image <major...>", "build the image for these major versions of PostgreSQL; MAJOR-upgrade adds the older")
  .option("--only-images", "build nothing but the images, which have this machine's architecture")
  .option("--add-images <dir>", "include the images that --only-images has built on another architecture", userPath)
  .option("--arch <arch...>", "build the packages only for these architectures")
  .option("--runtimes <dir>", "bundle the official Node.js distributions unpacked in DIR/amd64 and DIR/arm64", userPath)
  .option("--out <dir>", "write to this empty directory (default: release)", userPath)
  .option("--registry <host>", "set the OCI registry of the images and the chart")
  .option("--repository <name>", "set their name in that registry, such as OWNER/NAME")
  .option("--publish", "push the images and the chart that were built in --out, and print their digests")
  .parse();

function checkVersion(tag: string): void {
  if (tag !== VERSION && tag !== `v${VERSION}`)
    throw new BuildError(
      `wrong tag: package.json has version ${VERSION}, but the tag is ${tag}. Hint: tag v${VERSION}.`,
    );
}

function checkSource(tag: string): void {
  if (!run("git", ["tag", "--points-at", "HEAD"]).split("\n").includes(tag))
    throw new BuildError(`wrong commit: the tag ${tag} does not point to HEAD. Hint: check out the tag.`);
  const changes = run("git", ["status", "--porcelain"]);
  if (changes !== "") throw new BuildError(`the checkout differs from the tag ${tag}:\n${changes.trimEnd()}`);
}

runMain(() => {
  const {
    tag,
    image: majors = [],
    arch = Object.keys(ARCHITECTURES),
    onlyImages = false,
    addImages,
    runtimes,
    out = join(ROOT, "release"),
    registry,
    repository,
    publish: publishes = false,
  } = command.opts();
  checkVersion(tag);
  const isLocal = !publishes && registry === undefined && repository === undefined;
  const imageName = isLocal ? LOCAL_NAME : publishedName(registry, repository);
  if (publishes) {
    requireTools(["docker", "helm"]);
    process.stdout.write(publish(imageName, out));
    return;
  }
  // Rejects an invalid one before anything is built.
  for (const major of majors) buildArguments(major);
  if (onlyImages && majors.length === 0) throw new BuildError("--only-images requires --image.");
  requireTools(onlyImages ? ["git"] : ["git", "helm"]);
  if (majors.length > 0) requireTools(["docker", "gzip"]);
  checkSource(tag);
  if (existsSync(out) && readdirSync(out).length > 0)
    throw new BuildError(`the directory ${out} is not empty. Hint: delete its files, or pass another one with --out.`);

  mkdirSync(out, { recursive: true });
  if (addImages !== undefined) copyImages(addImages, out);
  if (onlyImages) {
    for (const major of majors) buildImage(major, out);
    return;
  }
  for (const name of arch) {
    const runtime = runtimes === undefined ? [] : ["--runtime", join(runtimes, name)];
    run("npm", ["run", "-s", "package", "--", "--out", out, "--arch", name, "--require-commit-guard", ...runtime]);
  }
  run("npm", ["pack", "--silent", "--pack-destination", out]);
  // The npm tarball has its own list, because it also contains the dependencies that dist does not use.
  const sbom = run("npm", ["sbom", "--sbom-format=cyclonedx", "--package-lock-only", "--omit=dev", "--omit=optional"]);
  writeFile(join(out, `quorate-${VERSION}-npm.cdx.json`), sbom);
  const role = `quorate-ansible-${VERSION}`;
  run("git", ["archive", `--prefix=${role}/`, `--output=${join(out, `${role}.tar.gz`)}`, "HEAD:deploy/ansible"]);
  for (const major of majors) buildImage(major, out);
  buildChart(imageName, out);
  process.stdout.write(writeChecksums(out));
});
