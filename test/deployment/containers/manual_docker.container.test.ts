/** Follows docs/installation/docker.md in a fresh clone. The ports that docker-compose.yml publishes must be free. */
import { spawnSync } from "node:child_process";
import { expect, onTestFinished, test, vi } from "vitest";
import { imageOf, LOCAL_NAME } from "../../../packaging/oci.js";
import { block, blocks } from "../hosts/manual.js";
import { needsPrograms } from "../packages/prerequisites.js";
import { dockerSkipReason } from "./docker.js";
import { freshClone } from "./fresh_clone.js";

const PAGE = "docs/installation/docker.md";
const PATIENTLY = { timeout: 300_000, interval: 3000 };
const OPTIONS = { timeout: 45 * 60_000, ...needsPrograms("git", "psql") };

test("its commands start a cluster that accepts clients, and build the image", OPTIONS, async ({ skip, task }) => {
  const noDocker = await dockerSkipReason();
  skip(noDocker !== null, noDocker ?? "");
  skip(spawnSync("docker", ["compose", "version"]).status !== 0, "needs the Compose plugin");
  // With the default project name, the test would delete the volumes of a developer's own cluster.
  const { run } = await freshClone({ COMPOSE_PROJECT_NAME: `quorate-manual-${process.pid}` });
  onTestFinished(async () => {
    if (task.result?.state === "fail") process.stderr.write(await run("docker compose logs --tail 60"));
    await run("docker compose down --volumes --rmi local");
  }, PATIENTLY.timeout);

  const [start = "", status = "", connect = ""] = blocks(PAGE, "Docker Compose", "sh");
  await run(start);
  await vi.waitFor(() => run(status), PATIENTLY);
  expect(await run(connect)).toMatch(/^ f$/m);

  await run("docker compose stop pooler");
  expect(await run("docker compose ps --all --format '{{.ExitCode}}' pooler")).toBe("0\n");

  const version = await run(`${block(PAGE, "Production", "sh")}echo "$IMAGE"; docker run --rm "$IMAGE" version`);
  expect(version.split("\n")).toContain(imageOf(LOCAL_NAME, "18"));
});
