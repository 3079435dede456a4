import { expect, test } from "vitest";
import {
  adminOptions,
  roleOptions,
  sqlOptions,
  walsenderOptions,
} from "../../../../src/postgres/session/startup_options.js";

test("every sidecar session sets search_path, so that user objects cannot shadow the catalog", () => {
  for (const options of [sqlOptions(15, {}), sqlOptions(18, {}), walsenderOptions(), roleOptions()])
    expect(options).toMatch(/-c search_path=pg_catalog\b/);
});

test.each([15, 17])("a session on PostgreSQL %i disables all timeouts of that version", (major) => {
  const names = ["idle_in_transaction_session", "idle_session", "lock", "statement"];
  for (const options of [sqlOptions(major, {}), adminOptions(major, {}), roleOptions({}, major)])
    expect(options.match(/\w+(?=_timeout=0)/g)?.sort()).toEqual(major < 17 ? names : [...names, "transaction"]);
});
