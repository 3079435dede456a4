/** @module-tag wording */
import { expect, test } from "vitest";
import { sidecarStartHint } from "../../../../src/admin_client/analysis/warnings.js";
import type { StatusResponse } from "../../../../src/admin_client/sidecars/status_query.js";
import type { ClusterConfig } from "../../../../src/config/cluster_config.js";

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
  expect(advice(THREE, ["10.0.0.1"])).toMatch(
    /^check the local sidecar with systemctl status quorate, .*; do the same for n2, n3, each on its own host$/,
  );
  expect(advice(THREE, ["10.0.0.1"], false)).toMatch(
    /run -c \/etc\/quorate\/quorate.yaml --node n1; do the same for n2, n3/,
  );
  expect(advice(THREE, ["10.9.9.9"])).toMatch(/^check that the sidecars are running on the hosts of n1, n2, n3/);
  expect(advice({ n1: "127.0.0.1", n2: "127.0.0.1" }, [])).toMatch(/ --node n1; do the same for n2$/);
});

test("the hint does not suggest starting a running sidecar that rejects the client certificate", () => {
  expect(advice(THREE, ["10.0.0.1"], true, true)).toMatch(/^n1 and n2 and n3 are running but rejected this command/);
});
