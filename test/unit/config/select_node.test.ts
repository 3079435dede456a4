import { describe, expect, test } from "vitest";
import type { ClusterConfig } from "../../../src/config/cluster_config.js";
import { selectNode } from "../../../src/config/select_node.js";

function cluster(...hosts: string[]): ClusterConfig {
  const nodes = hosts.map((host, i) => ({ id: `n${i + 1}`, host }));
  return { file: "quorate.yaml", nodes } as unknown as ClusterConfig;
}

const THREE = cluster("10.0.0.1", "db2.example", "10.0.0.3");

describe("selection of the local node", () => {
  test("--node overrides the environment, which overrides the host address", () => {
    const hints = { flag: "n3", env: "n1", hosts: ["DB2.example"] };
    expect(selectNode(THREE, hints)).toMatchObject({ node: { id: "n3" } });
    expect(selectNode(THREE, { ...hints, flag: undefined })).toMatchObject({ node: { id: "n1" } });
    expect(selectNode(THREE, { hosts: hints.hosts })).toMatchObject({ node: { id: "n2" } });
  });

  test.each([
    ["an unknown --node", { flag: "n9", hosts: [] }, /--node.*"n9".*n1, n2, n3/],
    ["an unknown QUORATE_NODE", { env: "n9", hosts: [] }, /QUORATE_NODE.*"n9".*n1, n2, n3/],
    ["a host that matches no node", { hosts: ["10.9.9.9"] }, /--node.*quorate.yaml.*n1, n2, n3/],
  ])("%s is rejected", (_what, hints, printed) => {
    const selection = selectNode(THREE, hints);
    expect(selection.kind === "refused" && selection.message).toMatch(printed);
  });

  test("one of several nodes on the same host must be selected explicitly", () => {
    const selection = selectNode(cluster("127.0.0.1", "127.0.0.1"), { hosts: [] });
    expect(selection.kind === "refused" && selection.message).toMatch(/^(?!.*quorate.yaml).*n1, n2/);
  });
});
