import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { GenericContainer, getContainerRuntimeClient } from "testcontainers";
import { extractCommit } from "../../cluster/harness/release_build.js";
import { LAST_RELEASE_COMMIT } from "../../cluster/harness/released.js";
import { BUILD_ARGS } from "./docker.js";

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** The images are kept, so that the next run rebuilds only what has changed. */
export const CURRENT_IMAGE = "quorate-test:today";
export const RELEASED_IMAGE = "quorate-test:released";

const KEPT = { deleteOnExit: false };
/** An interrupted run leaves stopped containers. */
const EVEN_IF_USED = { force: true };

/** Builds the image of a source tree, and removes the previous one. Its build stage stays in Docker's cache. */
async function buildImage(source: string, name: string): Promise<void> {
  const { dockerode } = (await getContainerRuntimeClient()).container;
  const currentId = async () => (await dockerode.listImages({ filters: { reference: [name] } }))[0]?.Id;
  const before = await currentId();
  await GenericContainer.fromDockerfile(source, "deploy/docker/Dockerfile").withBuildArgs(BUILD_ARGS).build(name, KEPT);
  if (before !== undefined && before !== (await currentId())) await dockerode.getImage(before).remove(EVEN_IF_USED);
}

export function buildCurrentImage(): Promise<void> {
  return buildImage(ROOT, CURRENT_IMAGE);
}

/** Builds the images, and removes the previous images with the same names. */
export async function buildImages({ released }: { readonly released: boolean }): Promise<void> {
  await buildCurrentImage();
  if (released) await buildReleasedImage();
  const { dockerode } = (await getContainerRuntimeClient()).container;
  // Prune the build stage, which any source change invalidates.
  await dockerode.pruneImages({ filters: { dangling: ["true"], label: ["quorate=build"] } });
}

async function buildReleasedImage(): Promise<void> {
  await using dir = await mkdtempDisposable(join(tmpdir(), "quorate-released-image-"));
  await buildImage(await extractCommit(dir.path, LAST_RELEASE_COMMIT), RELEASED_IMAGE);
}
