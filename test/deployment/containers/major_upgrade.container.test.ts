/** Follows docs/operations/major-upgrade.md#kubernetes-and-docker in a fresh clone. The ports of docker-compose.yml must be free. */
import { spawnSync } from "node:child_process";
import { expect, onTestFinished, test, vi } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { blocks } from "../hosts/manual.js";
import { needsPrograms } from "../packages/prerequisites.js";
import { BUILD_ARGS, dockerSkipReason } from "./docker.js";
import { freshClone } from "./fresh_clone.js";

const PATIENTLY = { timeout: 300_000, interval: 3000 };
const OPTIONS = { timeout: 60 * 60_000, ...needsPrograms("git") };

test("the manual's commands upgrade a Compose cluster under writes", OPTIONS, async ({ skip, task }) => {
  const noDocker = await dockerSkipReason();
  skip(noDocker !== null, noDocker ?? "");
  skip(spawnSync("docker", ["compose", "version"]).status !== 0, "needs the Compose plugin");
  skip("POSTGRES" in BUILD_ARGS, "needs the packages of PostgreSQL 15 and 18, but QUORATE_TEST_IMAGE_POSTGRES is set");
  const { run } = await freshClone({ COMPOSE_PROJECT_NAME: `quorate-upgrade-${process.pid}` });
  onTestFinished(async () => {
    if (task.result?.state === "fail") process.stderr.write(await run("docker compose logs --tail 60"));
    await run("docker compose down --volumes --rmi local");
  }, PATIENTLY.timeout);
  const status = async () => statusShape.parse(JSON.parse(await run("docker compose exec n1 quorate status --json")));
  const sql = async (text: string) => (await run(`docker compose exec n1 quorate psql -- -qAtc "${text}"`)).trim();
  const majors = () =>
    run("for n in n1 n2 n3; do docker compose exec $n sh -c 'cat /var/lib/quorate/*/*/pgdata/PG_VERSION'; done");

  // A host that builds images meanwhile can stall a sidecar for longer than the default timeout.
  await run(
    "echo 'timings: { detect: 4s }' >> deploy/docker/quorate.yaml; docker compose up --build --detach pooler n1 n2 n3",
  );
  const { system_identifier } = await vi.waitFor(status, PATIENTLY);
  const page = "docs/operations/major-upgrade.md";
  const [build = "", replace = "", upgrade = "", rebuild = ""] = blocks(page, "Docker Compose", "sh");
  await run(build + replace);
  expect(await majors()).toBe("15\n15\n15\n");

  // psql ends at its first error.
  await run("docker compose exec --detach pooler sh -c '/pooler/writes.sh > /tmp/rows 2> /tmp/errors'");
  const acknowledged = async () => Number(await run("docker compose exec pooler sh -c 'wc -l < /tmp/rows'"));
  await vi.waitFor(async () => expect(await acknowledged()).toBeGreaterThan(0), PATIENTLY);
  await run(upgrade);
  expect(await majors()).toBe("18\n18\n18\n");
  await run(rebuild + replace);

  const rows = await acknowledged();
  await vi.waitFor(async () => expect(await acknowledged()).toBeGreaterThan(rows), PATIENTLY);
  expect(await run("docker compose exec pooler cat /tmp/errors")).toBe("");
  const total = await acknowledged();
  expect(Number(await sql("select count(*) from writes"))).toBeGreaterThanOrEqual(total);
  expect(await run("docker compose exec n1 ls /usr/lib/postgresql")).toBe("18\n");
  expect(await sql("show shared_preload_libraries")).toContain("quorate_commit_guard");
  expect((await status()).system_identifier).toBe(system_identifier);
});
