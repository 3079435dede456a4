import { expect, test } from "vitest";
import { roleOptions, sqlOptions, walsenderOptions } from "../../../../src/postgres/session/startup_options.js";

test("every sidecar session sets search_path, so that user objects cannot shadow the catalog", () => {
  for (const options of [sqlOptions(15, {}), sqlOptions(18, {}), walsenderOptions(), roleOptions()])
    expect(options).toMatch(/-c search_path=pg_catalog\b/);
});
