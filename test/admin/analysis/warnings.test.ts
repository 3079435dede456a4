/** @module-tag wording */
import { expect, test } from "vitest";
import { sidecarStartHint } from "../../../src/admin/analysis/warnings.js";
import type { StatusResponse } from "../../../src/admin/sidecars/status_query.js";
import type { ClusterConfig } from "../../../src/config/cluster_config.js";

function advice(nodes: Readonly<Record<string, string>>, hosts: readonly string[], isService = true, refused = false) {
  const config = {
    file: "/etc/quorate/quorate.yaml",
    nodes: Object.entries(nodes).map(([id, host]) => ({ id, host })),
  } as unknown as ClusterConfig;
  const answers: StatusResponse[] = config.nodes.map(({ id }) => ({
    id,
    status: null,
    reason: "no answer",
    certificateUntilMs: null,
    refused,
  }));
  return sidecarStartHint({ config, answers, hosts, isService });
}

const THREE = { n1: "10.0.0.1", n2: "10.0.0.2", n3: "10.0.0.3" };

test("if no sidecar responds, the hint depends on the host that runs the command", () => {
  expect(advice(THREE, ["10.0.0.1"])).toMatch(/^systemctl status quorate .*; n2, n3 likewise, each on its host$/);
  expect(advice(THREE, ["10.0.0.1"], false)).toMatch(/run -c \/etc\/quorate\/quorate.yaml --node n1; n2, n3 likewise/);
  expect(advice(THREE, ["10.9.9.9"])).toMatch(/^look on the hosts of n1, n2, n3 whether the sidecars run/);
  expect(advice({ n1: "127.0.0.1", n2: "127.0.0.1" }, [])).toMatch(/ --node n1; n2 likewise$/);
});

test("the hint does not suggest starting a running sidecar that rejects the client certificate", () => {
  expect(advice(THREE, ["10.0.0.1"], true, true)).toMatch(/^n1 and n2 and n3 run, but do not answer this command/);
});
