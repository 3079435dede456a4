import { test } from "vitest";
import { dockerSkipReason } from "../containers/docker.js";
import { expectScriptPasses } from "../setup/script.js";

test("systemd hosts installed with the Ansible role lose no acknowledged row", { timeout: 60 * 60_000 }, async ({
  skip,
}) => {
  const noDocker = await dockerSkipReason();
  skip(noDocker !== null, noDocker ?? "");
  skip(process.geteuid?.() !== 0, "needs root");
  await expectScriptPasses("test/hosts/run.ts");
});
