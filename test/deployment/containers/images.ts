import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { GenericContainer, getContainerRuntimeClient } from "testcontainers";
import { buildReleased, FIRST_RELEASED } from "../../cluster/harness/released.js";
import { BUILD_ARGS } from "./docker.js";

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** The images are kept, so that the next run rebuilds only what has changed. */
export const CURRENT_IMAGE = "quorate-test:today";
export const RELEASED_IMAGE = "quorate-test:released";

const KEPT = { deleteOnExit: false };
/** An interrupted run leaves stopped containers. */
const EVEN_IF_USED = { force: true };

/** Builds the current image, and removes the previous images. Its build stage stays in Docker's cache. */
export async function buildCurrentImage(): Promise<void> {
  const { dockerode } = (await getContainerRuntimeClient()).container;
  const idOf = async (name: string) => (await dockerode.listImages({ filters: { reference: [name] } }))[0]?.Id;
  // The released image is based on the current one, so it must be removed first.
  if ((await idOf(RELEASED_IMAGE)) !== undefined) await dockerode.getImage(RELEASED_IMAGE).remove(EVEN_IF_USED);
  const before = await idOf(CURRENT_IMAGE);
  await GenericContainer.fromDockerfile(ROOT, "deploy/docker/Dockerfile")
    .withBuildArgs(BUILD_ARGS)
    .build(CURRENT_IMAGE, KEPT);
  if (before !== undefined && before !== (await idOf(CURRENT_IMAGE)))
    await dockerode.getImage(before).remove(EVEN_IF_USED);
}

/** Builds the images, and removes the previous images with the same names. */
export async function buildImages({ released }: { readonly released: boolean }): Promise<void> {
  await buildCurrentImage();
  const { dockerode } = (await getContainerRuntimeClient()).container;
  // Prune the build stage, which any source change invalidates.
  await dockerode.pruneImages({ filters: { dangling: ["true"], label: ["quorate=build"] } });
  if (released) await buildReleasedImage();
}

/** Builds the current image with the code of the first released version. */
async function buildReleasedImage(): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), "quorate-released-image-"));
  const context = join(dir, "context");
  try {
    const source = join(await buildReleased(FIRST_RELEASED), "../..");
    for (const name of ["dist", "proto", "package.json"])
      await cp(join(source, name), join(context, name), { recursive: true });
    await cp(join(import.meta.dirname, "released.Dockerfile"), join(context, "Dockerfile"));
    await GenericContainer.fromDockerfile(context).withBuildArgs({ CURRENT_IMAGE }).build(RELEASED_IMAGE, KEPT);
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}
