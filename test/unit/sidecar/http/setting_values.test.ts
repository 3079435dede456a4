import { expect, test } from "vitest";
import { pageReport } from "../../../../src/commands/run/page_source.js";
import { statusShape } from "../../../../src/json_output/schemas.js";
import { clusterBody, memberBody, type PatroniOptions } from "../../../../src/sidecar/http/patroni.js";
import { leader, row, STATUS } from "./fake_view.js";

const OPTIONS: PatroniOptions = {
  self: "n1",
  cluster: "shop",
  version: "0.0.0",
  startedUnixSeconds: () => null,
  apiUrlOf: () => null,
  publicSettings: () => ({}),
};

const pending = [
  { name: "app.settings.jwt_key", from: "first-hush", to: "second-hush" },
  { name: "shared_buffers", from: "128MB", to: "2GB" },
];
const held = [{ name: "ssl_ciphers", wanted: "third-hush", runs: "fourth-hush", why: 'invalid value "third-hush"' }];
const view = leader(
  { status: { ...STATUS, settings: { pending, held } } },
  { nodes: [row("n1", { pending_restart: pending, held_settings: held })] },
);

test.each([
  ["/patroni", () => memberBody(view, OPTIONS)],
  ["/cluster", () => clusterBody(view, OPTIONS)],
  ["/ui", () => pageReport(statusShape.parse(view.cluster()), null)],
])("%s names every pending parameter, and shows only values that cannot be secret", (_, body) => {
  const text = JSON.stringify(body());
  expect(text).not.toContain("hush");
  for (const shown of ["app.settings.jwt_key", "128MB", "2GB"]) expect(text).toContain(shown);
});
