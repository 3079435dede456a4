/** The parts of a release that go to an OCI registry: the images and the Helm chart. */
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { verifyChecksums } from "./checksums.js";
import { VERSION } from "./metadata.js";
import { BuildError, ROOT, readText, run, runWithStderr, writeFile } from "./tools.js";

/** The name of an image that is not in a registry. */
export const LOCAL_NAME = "quorate";
/** Helm's own choice is the name of the npm tarball. */
const CHART_FILE = `quorate-chart-${VERSION}.tgz`;
const IMAGE_FILE = /^quorate-image-.+-pg(\d+)-(\w+)\.tar\.gz$/;
const PATH_COMPONENT = /^[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*$/;

export const imageOf = (name: string, major: string) => `${name}:${VERSION}-pg${major}`;

/** The name of the published image, without a tag. */
export function publishedName(registry = "", repository = ""): string {
  // Docker takes a name without a dot or a port for an account on its default registry.
  if (!/^[a-z0-9.-]+(\.[a-z0-9-]+|:\d+)$/i.test(registry))
    throw new BuildError(
      `invalid --registry: "${registry}" is not a host name with a domain or a port. ` +
        "Hint: for the release workflow, set the repository variable RELEASE_REGISTRY.",
    );
  const path = repository.toLowerCase();
  if (!path.split("/").every((component) => PATH_COMPONENT.test(component)))
    throw new BuildError(`invalid --repository: "${repository}" cannot be the name of an image. Hint: use OWNER/NAME.`);
  return `${registry.toLowerCase()}/${path}`;
}

/** Saves the image for `docker load`. */
export function buildImage(major: string, out: string, source = ROOT): void {
  const image = imageOf(LOCAL_NAME, major);
  run("docker", [
    "build",
    `--file=${join(source, "deploy/docker/Dockerfile")}`,
    `--build-arg=POSTGRES=${major}`,
    `--build-arg=QUORATE_BUILD_COMMIT=${run("git", ["rev-parse", "HEAD"]).trim()}`,
    `--tag=${image}`,
    source,
  ]);
  const arch = run("docker", ["image", "inspect", "--format", "{{.Architecture}}", image]).trim();
  const archive = join(out, `quorate-image-${VERSION}-pg${major}-${arch}.tar`);
  run("docker", ["save", "--output", archive, image]);
  run("gzip", ["-1n", archive]);
}

/** Packages the chart, with `name` as its default image. Its pods select the architecture of the images in `out`. */
export function buildChart(name: string, out: string): void {
  const work = mkdtempSync(join(tmpdir(), "quorate-chart-"));
  try {
    const chart = join(work, "quorate");
    cpSync(join(ROOT, "deploy/helm/quorate"), chart, { recursive: true });
    const values = readText(chart, "values.yaml").replace(`  repository: ${LOCAL_NAME}\n`, `  repository: ${name}\n`);
    writeFile(join(chart, "values.yaml"), values);
    const [arch] = readdirSync(out).flatMap((file) => IMAGE_FILE.exec(file)?.[2] ?? []);
    // Users build an image of the local name for any architecture.
    if (arch !== undefined && name !== LOCAL_NAME) {
      const annotations = JSON.stringify({ "quorate/image": name, "quorate/image-architecture": arch });
      writeFile(join(chart, "Chart.yaml"), `${readText(chart, "Chart.yaml")}annotations: ${annotations}\n`);
    }
    run("helm", ["package", chart, "--version", VERSION, "--app-version", VERSION, "--destination", work]);
    cpSync(join(work, `quorate-${VERSION}.tgz`), join(out, CHART_FILE));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** The images that a chart runs with its default values. */
export function imagesOfChart(chart: string): readonly string[] {
  const manifests = run("helm", ["template", "pg", chart, "--kube-version", "1.29.0"]);
  return [...new Set([...manifests.matchAll(/^[ -]*image: "?([^"\s]+)/gm)].map(([, image = ""]) => image))];
}

/** Returns the digest of the manifest, which `docker push` and `helm push` both print. */
function push(tool: "docker" | "helm", ...args: string[]): string {
  const { stdout, stderr } = runWithStderr(tool, ["push", ...args]);
  const digest = /digest: sha256:([0-9a-f]{64})/i.exec(stdout + stderr)?.[1];
  if (digest === undefined) throw new BuildError(`could not find a digest in ${tool}'s output:\n${stdout}${stderr}`);
  return digest;
}

/** Pushes the images in `dir`, and then the chart that needs them. Returns their digests in the format of sha256sum. */
export function publish(name: string, dir: string): string {
  verifyChecksums(dir);
  const chart = join(dir, CHART_FILE);
  const archives = readdirSync(dir).flatMap((file) => {
    const major = IMAGE_FILE.exec(file)?.[1];
    return major === undefined ? [] : [{ file, major, image: imageOf(name, major) }];
  });
  const missing = imagesOfChart(chart).find((needed) => !archives.some(({ image }) => image === needed));
  if (missing !== undefined)
    throw new BuildError(
      `could not publish the chart: its default image ${missing} is not part of this release. ` +
        "Hint: build with the same --registry and --repository, and with that major version in --image.",
    );
  const lines = archives.map(({ file, major, image }) => {
    run("docker", ["load", "--input", join(dir, file)]);
    run("docker", ["tag", imageOf(LOCAL_NAME, major), image]);
    return `${push("docker", image)}  ${image}\n`;
  });
  // Docker makes the same exception.
  const transport = /^(localhost|127\.0\.0\.1)[:/]/.test(name) ? ["--plain-http"] : [];
  lines.push(`${push("helm", chart, `oci://${name}/charts`, ...transport)}  ${name}/charts/quorate:${VERSION}\n`);
  return lines.join("");
}
