import { appendFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { statusWithWarnings } from "../../../src/admin_client/analysis/warnings.js";
import { paintFor } from "../../../src/cli/output/terminal.js";
import { renderStatus, summaryFields } from "../../../src/commands/output/status_text.js";
import { registerStatus } from "../../../src/commands/status.js";
import type { ClusterConfig } from "../../../src/config/cluster_config.js";
import { type StatusJson, statusShape } from "../../../src/json_output/schemas.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { answersOf, type NodeJson, statusOf } from "../cli/statuses.js";
import { ADMIN, authority, material, node, source } from "../grpc/certificates.js";
import { closeAll, createPeer } from "../grpc/test_peers.js";

afterEach(closeAll);

interface Cluster {
  readonly file: string;
  readonly ports: readonly number[];
}

async function cluster(): Promise<Cluster> {
  const ports = await freePorts(2);
  const nodes = ports.map(
    (port, i) => `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`,
  );
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("\n")}\npolicy: majority\n`);
  return { file, ports };
}

const status = (...args: string[]) => cli(["status", ...args], [registerStatus]);

describe("quorate status", () => {
  test("does not present an undecided policy as the current one", { tags: ["wording"] }, () => {
    const cohort = ["n1", "n2", "n3"];
    const policyOf = (change: object) => {
      const ruleset = { number: [3, 1], decided: false, policy: "all", cohort, ...change };
      return new Map(summaryFields(statusShape.parse({ ...statusOf(), ruleset }))).get("policy");
    };
    expect(policyOf({ also: [{ policy: "majority", cohort, members: [] }] })).toContain("undecided");
    // Every new leader repeats the ruleset.
    expect(policyOf({})).toBe("all");
  });

  test("if no sidecar responds, prints the reason for each node and the next step", async () => {
    const { file, ports } = await cluster();
    const { code, stdout } = await status("-c", file);
    expect(code).toBe(3);
    for (const port of ports) expect(stdout).toContain(`127.0.0.1:${port}`);
    expect(stdout).toMatch(/ run -c \S+quorate.yaml --node n1/);
    expect(JSON.parse((await status("-c", file, "-o", "json")).stdout)).toMatchObject({ leader: null });
  });

  test("shows a leader that is not established yet, and exits as if there were no leader", async () => {
    const { file, ports } = await cluster();
    const answer: StatusJson = {
      ...JSON.parse((await status("-c", file, "-o", "json")).stdout),
      leader: "n1",
      term: 2,
    };
    const n1 = createPeer({ id: "n1", port: ports[0] ?? 0, peers: [], snapshot: () => JSON.stringify(answer) });
    await n1.transport.start();
    const { code, stdout } = await status("-c", file, "--json");
    expect([code, JSON.parse(stdout)]).toMatchObject([2, { leader: "n1", term: 2, established: false }]);
  });

  test("describes a cluster without a reachable sidecar, and one whose leader is not established", {
    tags: ["wording"],
  }, async () => {
    const { file, ports } = await cluster();
    expect((await status("-c", file)).stdout).toMatch(/cluster +shop {2}no sidecar responded/);
    const answer = { ...JSON.parse((await status("-c", file, "--json")).stdout), leader: "n1", term: 2 };
    await createPeer({
      id: "n1",
      port: ports[0] ?? 0,
      peers: [],
      snapshot: () => JSON.stringify(answer),
    }).transport.start();
    const { stdout } = await status("-c", file);
    expect(stdout).toMatch(/cluster +shop {2}not accepting writes yet\nleader +n1, term 2, not established yet\n/);
    expect(stdout).not.toMatch(/no leader|next: start/);
    expect(stdout).toContain("next: wait a few seconds for n1 to bootstrap the cluster");
  });

  test("shows replay lag, the expected failover time, and the progress of the next primary's replay", {
    tags: ["wording"],
  }, () => {
    const replay_bytes = 600 * 2 ** 20;
    const displayed = (total_ms: number, replay_percent: number | null, rate_measured: boolean) => {
      const failover_estimate = {
        candidate: "n2",
        total_ms,
        replay_ms: 6000,
        replay_bytes,
        replay_percent,
        rate_measured,
      };
      return renderStatus(
        statusOf({ failover_estimate }, { n2: { replay_lag_bytes: replay_bytes } }),
        [],
        paintFor({}, false),
      );
    };
    expect(displayed(7500, null, true)).toMatch(/^n2 .* 0 B +600 MB /m);
    expect(displayed(7500, null, true)).toMatch(
      /^expected failover +about 7.5 s plus client reconnection, n2 has 600 MB to replay$/m,
    );
    expect(displayed(7500, null, false)).toContain("replay rate not measured yet");
    expect(displayed(6000, 40, true)).toMatch(/^failover +n2 is replaying WAL: 40 %, 600 MB and about 6.0 s left$/m);
  });

  test("shows the leader's lease, and the followers that did not renew it", { tags: ["wording"] }, () => {
    const displayed = (lease: StatusJson["lease"]) => renderStatus(statusOf({ lease }), [], paintFor({}, false));
    expect(displayed({ left_ms: 812, lacks: ["n3"] })).toMatch(
      /^lease +valid for 812 ms without renewal; not recently renewed by n3$/m,
    );
    expect(displayed({ left_ms: null, lacks: [] })).toMatch(/^lease +no follower required$/m);
    expect(displayed(null)).not.toMatch(/^lease/m);
  });

  test("mentions give-up only after a quorum loss", { tags: ["wording"] }, () => {
    const displayed = (code: string, reachable = false) => {
      const blocked = { code, reason: "", missing: ["n1"], next_step: "" };
      return renderStatus(statusOf({ blocked }, { n1: { reachable } }), [], paintFor({}, false));
    };
    expect(displayed("not_enough", true)).not.toContain("quorate force-remove");
    expect(displayed("not_enough")).toContain("quorate force-remove");
    expect(displayed("not_enough")).toContain("partition");
    expect(displayed("founding_incomplete")).not.toContain("quorate force-remove");
  });

  test("shows no PostgreSQL state for a witness, whether or not it is a member", { tags: ["wording"] }, () => {
    const displayed = (role: "witness" | "observer" | "none") =>
      renderStatus(statusOf({}, { n3: { role, wal_from: "0/1000000" } }), [], paintFor({}, false));
    for (const role of ["witness", "observer", "none"] as const)
      expect(displayed(role)).toMatch(new RegExp(`^n3 +${role} +- `, "m"));
    expect(displayed("witness")).toMatch(/^copies of the data +2, on n1 and n2; /m);
  });

  test("with TLS, warns about an expiring certificate and fails without a client certificate", async () => {
    const { file, ports } = await cluster();
    const answer: StatusJson = JSON.parse((await status("-c", file, "-o", "json")).stdout);
    const by = await authority();
    const tls = source(await material({ by, identity: node("n1"), days: 12 }));
    const snapshot = () => JSON.stringify(answer);
    const n1 = createPeer({ id: "n1", port: ports[0] ?? 0, peers: [], tls, snapshot });
    await n1.transport.start();
    await appendFile(file, "tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\n");
    const without = await status("-c", file);
    expect(without).toMatchObject({ code: 78, stdout: "" });
    expect(errorCode(without)).toBe("no_usable_certificate");
    expect(without.stderr).toContain(join(file, "../tls/tls.key"));

    const dir = join(file, "../tls");
    const { ca, cert, key } = await material({ by, identity: ADMIN });
    await mkdir(dir);
    await writeFile(join(dir, "ca.crt"), ca);
    await writeFile(join(dir, "tls.crt"), cert);
    await writeFile(join(dir, "tls.key"), key, { mode: 0o600 });
    const { stdout } = await status("-c", file);
    expect(stdout).toMatch(/^warning: .*n1 .*\b1[12]\b/m);
    const json = statusShape.parse(JSON.parse((await status("-c", file, "-o", "json")).stdout));
    expect(json.warnings).toEqual([expect.stringMatching(/n1 .*quorate tls init --renew/)]);
  });

  test("warns only about a configuration file that omits a member", () => {
    const nodes = ["n1", "n2", "n3"].map((id) => ({ id }));
    const config = { nodes, policy: "majority" } as unknown as ClusterConfig;
    const memberIds = ["n1", "n2", "n3"];
    const warningsFor = (bootstrapNodes: NodeJson["founds"], decided = true) => {
      const rulesetJson = {
        number: [3, 1] as [number, number],
        decided,
        policy: "majority" as const,
        cohort: memberIds,
      };
      return statusWithWarnings(
        config,
        answersOf(statusOf({ ruleset: rulesetJson }, { n1: { founds: bootstrapNodes } })),
        null,
      ).warnings;
    };
    expect(warningsFor(["n1", "n2"])).toEqual([expect.stringMatching(/n1 .*n3.*n1, n2, n3/)]);
    expect(warningsFor(["n1", "n2"], false)).toEqual([]);
    expect(warningsFor(["n1", "n2", "n3", "n4"])).toEqual([]);
    expect(warningsFor(null)).toEqual([]);
  });

  test("shows the version of each node, and warns of one that is too old", () => {
    const config = { nodes: ["n1", "n2", "n3"].map((id) => ({ id })), policy: "majority" } as unknown as ClusterConfig;
    const old = { quorate_version: "0.7.0", reachable: false };
    const status = statusOf({}, { n1: { quorate_version: "0.9.0" }, n2: { quorate_version: "0.8.0" }, n3: old });
    const answers = answersOf(status, ["n1", "n2"]);
    const displayed = statusWithWarnings(config, answers, null);
    expect(renderStatus(displayed, answers, paintFor({}, false))).toMatch(/^n1 .* 0\.9\.0\s+^n2 .* 0\.8\.0\s/m);
    expect(displayed.warnings).toEqual([expect.stringMatching(/^n3 .*0\.7\.0.*minor-upgrades\.md/)]);
  });

  test("warns if the policy or nodes in the local file are not in effect, with a hint", () => {
    const nodes = ["n1", "n2", "n3", "n4"].map((id) => ({ id }));
    const config = { file: "q.yaml", nodes, policy: { at_least: 3 } } as unknown as ClusterConfig;
    const warningsFor = (status: StatusJson) => statusWithWarnings(config, answersOf(status), null).warnings;
    expect(warningsFor(statusOf())).toEqual([
      expect.stringMatching(/at_least: 3.*majority.*quorate policy set q\.yaml/),
      expect.stringContaining("quorate join n4"),
    ]);
    const problems = [{ code: "policy_ignored", text: "the policy in the file differs", next: "write" }];
    expect(warningsFor(statusOf({}, { n1: { troubles: problems } }))).toHaveLength(1);
  });

  test("warns on platforms where local clients cannot be authenticated", () => {
    const nodes = ["n1", "n2", "n3"].map((id) => ({ id }));
    const withoutTls = { nodes, policy: "majority", insecure: false } as unknown as ClusterConfig;
    const warningsFor = (config: ClusterConfig, platform: NodeJS.Platform) =>
      statusWithWarnings(config, answersOf(statusOf()), null, platform).warnings;
    expect(warningsFor(withoutTls, "darwin")).toEqual([expect.stringMatching(/darwin.*quorate tls init/)]);
    expect(warningsFor(withoutTls, "linux")).toEqual([]);
    expect(warningsFor({ ...withoutTls, insecure: true }, "darwin")).toEqual([]);
  });

  test("a node that is not in the configuration is a usage error", async () => {
    const { file } = await cluster();
    const { code, stdout, stderr } = await status("-c", file, "--node", "n9");
    expect({ code, stdout }).toEqual({ code: 64, stdout: "" });
    expect(errorCode({ stderr })).toBe("unknown_node");
  });
});

test("the text refers to quorate uri --driver instead of the superuser's URI", () => {
  const text = renderStatus(statusOf({ uri: "postgresql://postgres@10.0.0.1:5432/postgres" }), [], paintFor({}, false));
  expect(text).toContain("quorate uri --driver");
  expect(text).not.toContain("postgresql://");
});
