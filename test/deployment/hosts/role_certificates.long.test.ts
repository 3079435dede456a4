import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { tlsPathsIn } from "../../../src/features/installation/layout.js";
import { runProgram } from "../../../src/platform/process/run_program.js";
import { identityDir, writeCertificateDir } from "../../../src/platform/tls/certificate_dir.js";
import { type Identity, uriOf } from "../../../src/platform/tls/identity.js";
import { coversHost, parseCertificates, readMaterial } from "../../../src/platform/tls/material.js";
import { openSuccessor, releaseKeyFor } from "../../../src/platform/tls/renewals.js";
import { skipUnless } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";
import { node } from "../../unit/grpc/certificates.js";

const hasAnsible = spawnSync("sh", ["-c", "command -v ansible-playbook"]).status === 0;
const NEEDS_ANSIBLE = skipUnless(hasAnsible, "needs ansible-playbook");
const cluster = "shop";

test("the role's certificates renew each other and those of quorate tls init", NEEDS_ANSIBLE, async () => {
  const work = await tempDir();
  const dir = join(work, "quorate-tls");
  const task = (host: string) => {
    const nodes = { n1: { host: "10.0.0.1" }, n2: { host }, w: { host: "10.0.0.3", witness: true } };
    return {
      quorate_certificates: { dir, cluster, nodes, pooler: true, days: 365, renew_days: 45, cluster_exists: false },
    };
  };
  const play = { hosts: "localhost", gather_facts: false, tasks: [task("10.0.0.2"), task("10.0.0.9")] };
  await writeFile(join(work, "play.json"), JSON.stringify([play]));
  const plugins = resolve("deploy/ansible/roles/quorate/action_plugins");
  const env = {
    ...process.env,
    LC_ALL: "C.UTF-8",
    HOME: work,
    PYTHONDONTWRITEBYTECODE: "1",
    ANSIBLE_ACTION_PLUGINS: plugins,
  };
  await runProgram("ansible-playbook", ["-i", "localhost,", "-c", "local", "play.json"], {
    cwd: work,
    env,
    timeoutMs: 300_000,
  });
  const members = [{ identity: node("n4"), hosts: [] }];
  await writeCertificateDir({ dir, cluster, members, nodes: [], renew: false, days: 365, nowMs: Date.now() });

  const read = async (identity: Identity) => {
    const result = await readMaterial(tlsPathsIn(identityDir(dir, identity)), {
      cluster,
      node: null,
      nowMs: Date.now(),
    });
    if (result.kind === "refused" || result.material.renewals === undefined) throw new Error(JSON.stringify(result));
    return result.material.renewals;
  };
  const lastSuccessor = async (holder: Identity, releaser: string) => {
    const renewals = await read(holder);
    const dueMs = renewals.successors.at(-1)?.dueMs ?? 0;
    const wrapped = renewals.wrapped.get(uriOf(cluster, node(releaser)));
    const key = releaseKeyFor(await read(node(releaser)), uriOf(cluster, holder), { dueMs, wrapped });
    return parseCertificates(openSuccessor(renewals, key ?? "")?.cert ?? "")[0];
  };
  const pairs = [
    [node("w"), "n1"],
    [{ kind: "pooler" }, "n2"],
    [node("n4"), "n1"],
    [node("n1"), "n4"],
  ] as const;
  for (const [holder, releaser] of pairs)
    expect((await lastSuccessor(holder, releaser))?.validToDate.getFullYear()).toBeGreaterThan(
      new Date().getFullYear() + 18,
    );
  const moved = await lastSuccessor(node("n2"), "n1");
  expect(moved && coversHost(moved, "10.0.0.9")).toBe(true);
  expect([await lastSuccessor(node("n1"), "n1"), await lastSuccessor(node("n1"), "w")]).toEqual([undefined, undefined]);
});
