// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are those of configuration files
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { ClusterConfig } from "../../../src/config/cluster_config.js";
import { tempDir } from "../../support/temp_dir.js";
import { loadText, N2, VALID_CONFIG } from "./config_text.js";

const host = (written: string) => VALID_CONFIG.replace("10.0.0.2", written);
const withSecondNode = (written: string) => VALID_CONFIG.replace(N2, written);
const policy = (written: string) => VALID_CONFIG.replace("majority", written);
const withLines = (lines: string) => `${VALID_CONFIG}${lines}\n`;

type Case = readonly [written: string, text: string, read: (config: ClusterConfig) => unknown, value: unknown];

const hostOf = (config: ClusterConfig) => config.nodes[1]?.host;
const portOf = (config: ClusterConfig) => config.nodes[1]?.port;
const policyOf = (config: ClusterConfig) => config.policy;
const isBootstrapped = (config: ClusterConfig) => config.founded;
const detect = (config: ClusterConfig) => config.timings.detect_ms;
const rejoin = (config: ClusterConfig) => config.nodes[1]?.rejoin;
const dataDir = (config: ClusterConfig) => config.nodes[1]?.data_dir;
const settings = (config: ClusterConfig) => config.nodes[1]?.postgres.settings;
const hba = (config: ClusterConfig) => config.nodes[1]?.postgres.hba;

const ACCEPTED: readonly Case[] = [
  ["host: [fe80::2]", host("[fe80::2]"), hostOf, "fe80::2"],
  ['host: "[fe80::2]"', host('"[fe80::2]"'), hostOf, "fe80::2"],
  ["host: db_2", host("db_2"), hostOf, "db_2"],
  ["host: DB2.example.org.", host("DB2.example.org."), hostOf, "DB2.example.org."],
  ["host: 10.0.0.02", host("10.0.0.02"), hostOf, "10.0.0.02"],
  ["n2: 10.0.0.2", withSecondNode("10.0.0.2"), hostOf, "10.0.0.2"],
  ["n2: [fe80::2]", withSecondNode("[fe80::2]"), hostOf, "fe80::2"],
  [
    "pg_node_1, DB1 and db1.example.org",
    VALID_CONFIG.replace("n1:", "pg_node_1:").replace("n2:", "DB1:").replace("n3:", "db1.example.org:"),
    (config) => config.nodes.map(({ id }) => id),
    ["DB1", "db1.example.org", "pg_node_1"],
  ],
  ["policy: at_least:2", policy("at_least:2"), policyOf, { at_least: 2 }],
  ['policy: "at_least: 2"', policy('"at_least: 2"'), policyOf, { at_least: 2 }],
  ['policy: { at_least: "2" }', policy('{ at_least: "2" }'), policyOf, { at_least: 2 }],
  ["policy: Majority", policy("Majority"), policyOf, "majority"],
  ["founded: Yes", withLines("founded: Yes"), isBootstrapped, true],
  ["founded: on", withLines("founded: on"), isBootstrapped, true],
  ['founded: "true"', withLines('founded: "true"'), isBootstrapped, true],
  ["founded: No", withLines("founded: No"), isBootstrapped, false],
  ["founded: OFF", withLines("founded: OFF"), isBootstrapped, false],
  ['port: "7433"', withLines('port: "7433"'), portOf, 7433],
  ["port: 7_433", withLines("port: 7_433"), portOf, 7433],
  ["detect: 2 s", withLines("timings: { detect: 2 s }"), detect, 2000],
  ["detect: 1.5s", withLines("timings: { detect: 1.5s }"), detect, 1500],
  ["detect: 500ms", withLines("timings: { detect: 500ms }"), detect, 500],
  ["detect: 1m", withLines("timings: { detect: 1m }"), detect, 60_000],
  ["detect: 1 min", withLines("timings: { detect: 1 min }"), detect, 60_000],
  [
    "wal_segment_size: 4MB",
    withLines("postgres: { wal_segment_size: 4MB }"),
    (config) => config.nodes[0]?.postgres.wal_segment_kb,
    4096,
  ],
  ...["C", "C.UTF-8", "de_DE.utf8", "en_US.UTF8", "en_US.Utf-8", "sr_RS.UTF-8@latin"].map(
    (locale) =>
      [
        `locale: ${locale}`,
        withLines(`postgres: { locale: ${locale} }`),
        (config: ClusterConfig) => config.nodes[0]?.postgres.locale,
        locale,
      ] as const,
  ),
  [
    "keep_wal: 10G",
    withLines("rejoin: { keep_wal: 10G }"),
    rejoin,
    expect.objectContaining({ keep_wal_kb: 10_485_760 }),
  ],
  [
    "keep_wal: 1.5GB",
    withLines("rejoin: { keep_wal: 1.5GB }"),
    rejoin,
    expect.objectContaining({ keep_wal_kb: 1_572_864 }),
  ],
  [
    "keep_wal: 2GiB",
    withLines("rejoin: { keep_wal: 2GiB }"),
    rejoin,
    expect.objectContaining({ keep_wal_kb: 2_097_152 }),
  ],
  [
    "max_rate: 100 mb",
    withLines("rejoin: { max_rate: 100 mb }"),
    rejoin,
    expect.objectContaining({ max_rate_kb_per_s: 102_400 }),
  ],
  [
    "max_rate: 50 MB/s",
    withLines("rejoin: { max_rate: 50 MB/s }"),
    rejoin,
    expect.objectContaining({ max_rate_kb_per_s: 51_200 }),
  ],
  [
    "max_rate: Unlimited",
    withLines("rejoin: { max_rate: Unlimited }"),
    rejoin,
    expect.objectContaining({ max_rate_kb_per_s: null }),
  ],
  ["level: WARNING", withLines("log: { level: WARNING }"), (config) => config.nodes[0]?.log.level, "warn"],
  ["cluster: 2024.10", VALID_CONFIG.replace("shop", "2024.10"), (config) => config.cluster, "2024.10"],
  ["zone: 1.10", VALID_CONFIG.replace("zone: b", "zone: 1.10"), (config) => config.nodes[1]?.labels, { zone: "1.10" }],
  ["zone: yes", VALID_CONFIG.replace("zone: b", "zone: yes"), (config) => config.nodes[1]?.labels, { zone: "yes" }],
  [
    "log_file_mode: 0640",
    withLines("postgres: { settings: { log_file_mode: 0640, jit: False, work_mem: 64 } }"),
    settings,
    { log_file_mode: "0640", jit: "off", work_mem: "64" },
  ],
  ["hba: one line", withLines('postgres: { hba: "host all all all md5" }'), hba, ["host all all all md5"]],
  [
    "hba: a pasted file",
    withLines("postgres:\n  hba: |\n    # office\n\n    host all all all md5\n    local all all peer"),
    hba,
    ["host all all all md5", "local all all peer"],
  ],
  [
    "merge keys",
    `x-node: &node { port: 7001, data_dir: /d }\n${withSecondNode("{ <<: *node, host: 10.0.0.2, port: 7002 }")}`,
    (config) => [portOf(config), dataDir(config)],
    [7002, "/d"],
  ],
  [
    "an anchor in a separate block",
    `default: &node { port: 7001 }\n${withSecondNode("{ <<: [*node], host: 10.0.0.2 }")}`,
    portOf,
    7001,
  ],
  [
    "an anchor inside another node",
    VALID_CONFIG.replace("n1: {", "n1: &n { port: 7001,").replace(N2, "{ <<: *n, host: 10.0.0.2 }"),
    (config) => [portOf(config), hostOf(config)],
    [7001, "10.0.0.2"],
  ],
  ["CRLF line endings", VALID_CONFIG.replaceAll("\n", "\r\n"), hostOf, "10.0.0.2"],
  ["CR line endings", VALID_CONFIG.replaceAll("\n", "\r"), hostOf, "10.0.0.2"],
  ["a byte order mark", `\uFEFF${VALID_CONFIG}`, hostOf, "10.0.0.2"],
  ["tabs between words", VALID_CONFIG.replaceAll(": ", ":\t"), hostOf, "10.0.0.2"],
  [
    "JSON",
    '{"cluster":"shop","nodes":{"n1":"10.0.0.1","n2":"10.0.0.2"},"policy":"majority","insecure":true}',
    hostOf,
    "10.0.0.2",
  ],
  ["${ADDRESS}", host("${ADDRESS}"), hostOf, "10.9.9.9"],
  ['"${ADDRESS}"', host('"${ADDRESS}"'), hostOf, "10.9.9.9"],
  ["${MISSING:-10.0.0.7}", host("${MISSING:-10.0.0.7}"), hostOf, "10.0.0.7"],
  ["${EMPTY:-10.0.0.7}", host("${EMPTY:-10.0.0.7}"), hostOf, "10.0.0.7"],
  ["port: ${PORT}", withLines("port: ${PORT}"), portOf, 7099],
  ["a variable whose value refers to another variable", withLines("data_dir: /d/${TRICKY}"), dataDir, "/d/${PORT}"],
  ["$${PORT}", withLines("data_dir: /d/$${PORT}"), dataDir, "/d/${PORT}"],
  ["a lone $", withLines("data_dir: /d/$PORT/a$$b"), dataDir, "/d/$PORT/a$$b"],
  ["data_dir: ~/pg", withLines("data_dir: ~/pg"), dataDir, "/home/me/pg"],
  ["data_dir: ${HOME}/pg", withLines("data_dir: ${HOME}/pg"), dataDir, "/home/me/pg"],
];

describe("accepted forms", () => {
  test.each(ACCEPTED)("%s", async (_written, text, read, value) => {
    const { config, lines } = await loadText(text);
    expect(config === null ? lines : read(config)).toEqual(value);
  });

  test("a UTF-16 file with a byte order mark", async () => {
    const utf16 = Buffer.from(`\uFEFF${VALID_CONFIG}`, "utf16le");
    expect((await loadText(utf16)).config?.cluster).toBe("shop");
    expect((await loadText(utf16.swap16())).config?.cluster).toBe("shop");
  });

  test("a relative path is resolved against the directory of the file", async () => {
    const { config, directory } = await loadText(withLines("data_dir: ../pg"));
    expect(config?.nodes[1]?.data_dir).toBe(join(directory, "../pg"));
  });
});

describe("backward compatibility of variable expansion", () => {
  test("$ is not expanded in PostgreSQL settings and hba lines", async () => {
    const command = "aws s3 cp %p s3://${BUCKET}/$(hostname)/%f";
    const line = 'host all all all ldap ldapbindpasswd="pa${PORT}ss$$"';
    const { config } = await loadText(
      `${VALID_CONFIG}postgres:\n  settings: { archive_command: '${command}' }\n  hba: ['${line}']\n`,
    );
    expect(config?.nodes[0]?.postgres).toMatchObject({ settings: { archive_command: command }, hba: [line] });
  });

  test("a label is not expanded, with a warning", async () => {
    const { config, locations } = await loadText(VALID_CONFIG.replace("zone: b", "zone: ${PORT}"));
    expect(config?.nodes[1]?.labels).toEqual({ zone: "${PORT}" });
    expect(locations).toEqual(["4:35 nodes.n2.labels.zone"]);
  });

  test("an existing directory named ~ or ${HOME} is still used, with a warning", async () => {
    const directory = await tempDir();
    for (const name of ["~", "${HOME}"]) {
      await mkdir(join(directory, name, "pg"), { recursive: true });
      const { config, locations } = await loadText(withLines(`data_dir: ${name}/pg`), directory);
      expect(config?.nodes[1]?.data_dir).toBe(join(directory, name, "pg"));
      expect(locations).toEqual(["8:1 data_dir"]);
    }
  });
});
