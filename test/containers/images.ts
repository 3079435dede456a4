import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { GenericContainer, getContainerRuntimeClient } from "testcontainers";
import { buildReleased, FIRST_RELEASED } from "../pg/cluster/released.js";

export const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** They stay for the next run, which builds only what has changed. */
export const TODAY = "quorate-test:today";
export const RELEASED_IMAGE = "quorate-test:released";

const KEPT = { deleteOnExit: false };

/** Builds the images, and removes those that had their names before. */
export async function buildImages({ released }: { readonly released: boolean }): Promise<void> {
  const { dockerode } = (await getContainerRuntimeClient()).container;
  const idOf = async (name: string) => (await dockerode.listImages({ filters: { reference: [name] } }))[0]?.Id;
  // It stands on the other, which could not be removed before it.
  if ((await idOf(RELEASED_IMAGE)) !== undefined) await dockerode.getImage(RELEASED_IMAGE).remove();
  const before = await idOf(TODAY);
  await GenericContainer.fromDockerfile(ROOT, "deploy/docker/Dockerfile").build(TODAY, KEPT);
  if (before !== undefined && before !== (await idOf(TODAY))) await dockerode.getImage(before).remove();
  // The stage that made the package. Any change of the source makes it useless.
  await dockerode.pruneImages({ filters: { dangling: ["true"], label: ["quorate=build"] } });
  if (released) await buildReleasedImage();
}

/** Today's image with the program of the first released version. */
async function buildReleasedImage(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-released-image-"));
  const context = join(folder, "context");
  try {
    const source = join(await buildReleased(FIRST_RELEASED), "../..");
    for (const name of ["dist", "proto", "package.json"])
      await cp(join(source, name), join(context, name), { recursive: true });
    await cp(join(import.meta.dirname, "released.Dockerfile"), join(context, "Dockerfile"));
    await GenericContainer.fromDockerfile(context).withBuildArgs({ TODAY }).build(RELEASED_IMAGE, KEPT);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
