import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { docker } from "./engine.js";

/** A stage of the Dockerfile next to this file. */
export type Stage = "empty" | "postgres" | "controller";

/** Builds the image of a stage, and returns its name. Docker's cache makes every build after the first one quick. */
export async function buildImage(stage: Stage): Promise<string> {
  const image = `quorate-test-host:${stage}`;
  const context = mkdtempSync(join(tmpdir(), "quorate-test-hosts-"));
  const file = join(import.meta.dirname, "Dockerfile");
  try {
    await docker("build", "--quiet", "--target", stage, "--tag", image, "--file", file, context);
  } finally {
    rmSync(context, { recursive: true, force: true });
  }
  return image;
}
