import { expect, onTestFinished, test, vi } from "vitest";
import { initdb } from "../../../src/postgres/server/initdb.js";
import { validateConfiguration } from "../../../src/postgres/validation/validate_configuration.js";
import { binaries, Instance } from "../server_harness/instance.js";

vi.mock("../../../src/postgres/server/initdb.js", { spy: true });

test("validation creates a temporary cluster only for the user's authentication rules, and only once", async () => {
  const instance = await Instance.create(binaries);
  onTestFinished(() => instance.destroy());
  vi.mocked(initdb).mockClear();
  const start = instance.startOptions({ userSettings: { work_mem: "9MB" } });
  expect(await validateConfiguration(start)).toEqual([]);
  expect(initdb).not.toHaveBeenCalled();

  const hba = { ...start.hba, userLines: ["local all app trust", "local all app wrong"] };
  expect(await validateConfiguration({ ...start, hba, ident: ["apps somebody app"] })).toMatchObject([
    { key: ["hba", 1] },
  ]);
  expect(initdb).toHaveBeenCalledOnce();
});
