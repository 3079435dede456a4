import { expect, test } from "vitest";
import { checkSidecarVersions, olderSidecarWarnings } from "../../../src/config/version_requirements.js";

const configWith = (keys: object, ids = ["n1", "n2"]) => ({ nodes: ids.map((id) => ({ id, ...keys })) });
const n2 = (quorate_version: string | null, reachable = true) => [{ id: "n2", reachable, quorate_version }];
const running = configWith({ backup: { second: null }, http: { https: "disabled" } });

test.for([{ backup: { second: {} } }, { http: { https: "optional" } }])("%j waits for the upgrade", (keys) => {
  const next = configWith(keys);
  const change = { self: "n1", running, next, observed: n2("0.3.0"), force: false };
  for (const more of [{}, { force: true }, { observed: n2(null, false) }, { observed: [] }])
    expect(checkSidecarVersions({ ...change, ...more })).toMatchObject({ code: "earlier_version", missing: ["n2"] });
  for (const more of [
    ...["0.4.0-dev", "0.4.0", "0.10.0", "1.0.0"].map((version) => ({ observed: n2(version) })),
    { observed: n2("0.3.0", false), force: true },
    { running: next },
    { running: next, next: running },
    { next: configWith(keys, ["n1", "n3"]) },
  ])
    expect(checkSidecarVersions({ ...change, ...more }), JSON.stringify(more)).toBeNull();
  expect(olderSidecarWarnings(next, n2("0.3.0"))).toEqual([expect.stringContaining("n2")]);
  expect([...olderSidecarWarnings(running, n2("0.3.0")), ...olderSidecarWarnings(next, n2(null))]).toEqual([]);
});
