// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are those of configuration files
import { expect, test } from "vitest";
import { loadText, N2, VALID_CONFIG } from "./config_text.js";

const host = (written: string) => VALID_CONFIG.replace("10.0.0.2", written);
const policy = (written: string) => VALID_CONFIG.replace("majority", written);
const withLine = (line: string) => `${VALID_CONFIG}${line}\n`;

/** Each case has one error, which must produce exactly one line. */
const REJECTED: readonly (readonly [text: string, location: string, message: string])[] = [
  [
    host("10.0.0.2:7432"),
    "4:9 nodes.n2.host",
    '"10.0.0.2:7432" is not a valid host; use only 10.0.0.2, and set any port with its own key',
  ],
  [
    host('"[fe80::2]:7432"'),
    "4:9 nodes.n2.host",
    '"[fe80::2]:7432" is not a valid host; use only fe80::2, and set any port with its own key',
  ],
  [
    host("http://10.0.0.2/"),
    "4:9 nodes.n2.host",
    '"http://10.0.0.2/" is not a valid host; use only 10.0.0.2, and set any port with its own key',
  ],
  [
    host("10.0.0.256"),
    "4:9 nodes.n2.host",
    '"10.0.0.256" is not a valid host; each part of an IPv4 address must be a number from 0 to 255, without leading zeros',
  ],
  [
    host("010.0.0.2"),
    "4:9 nodes.n2.host",
    '"010.0.0.2" is not a valid host; each part of an IPv4 address must be a number from 0 to 255, without leading zeros',
  ],
  [
    host("müller.example"),
    "4:9 nodes.n2.host",
    '"müller.example" is not a valid host; use the ASCII form of this name, xn--mller-kva.example',
  ],
  [
    host("db1 db2"),
    "4:9 nodes.n2.host",
    '"db1 db2" is not a valid host; use a single host name or IP address, consisting of letters, digits, `-`, `_` and dots',
  ],
  [host("7"), "4:9 nodes.n2.host", "7 is not a valid host; use a host name or IP address"],
  [
    host('""'),
    "4:9 nodes.n2.host",
    '"" is not a valid host; use a single host name or IP address, consisting of letters, digits, `-`, `_` and dots',
  ],
  [host("[a, b]"), "4:9 nodes.n2.host", '["a","b"] is not a valid host; use a host name or IP address'],
  [
    host("${MISSING}"),
    "4:9 nodes.n2.host",
    `environment variable MISSING is not set; set it in the environment of this command, or use \${MISSING:-DEFAULT}`,
  ],
  [
    host("${EMPTY}"),
    "4:9 nodes.n2.host",
    `environment variable EMPTY is empty; set it in the environment of this command, or use \${EMPTY:-DEFAULT}`,
  ],
  [
    host("${MISSING:?set it}"),
    "4:9 nodes.n2.host",
    `\${MISSING:?set it} is not a valid variable reference; use \${NAME} or \${NAME:-DEFAULT}, or $\${MISSING:?set it} for the literal text`,
  ],
  [
    host("${WORDS}"),
    "4:9 nodes.n2.host",
    `"a b" is not a valid host (expanded from \${WORDS}); use a single host name or IP address, consisting of letters, digits, \`-\`, \`_\` and dots`,
  ],
  [host("{{ address }}"), "4:13", "unexpanded template placeholder; run the template tool first, or write the value"],
  [host("“10.0.0.2”"), "4:9 nodes.n2.host", '"“10.0.0.2”" is not a valid host; use straight quotes (") or no quotes'],
  [
    VALID_CONFIG.replace(N2, "10.0.0.2:7432"),
    "4:3 nodes.n2.host",
    '"10.0.0.2:7432" is not a valid host; use only 10.0.0.2, and set any port with its own key',
  ],
  [
    VALID_CONFIG.replace(N2, ""),
    "4:3 nodes.n2",
    "an empty value is not a node definition; use the form { host: 10.0.0.1 }",
  ],
  [VALID_CONFIG.replace(N2, "7"), "4:3 nodes.n2", "7 is not a node definition; use the form { host: 10.0.0.1 }"],
  [
    VALID_CONFIG.replace("  n2", "\u00a0 n2"),
    "4:1",
    "non-ASCII space character, probably pasted from a web page or word processor; replace it with a regular space",
  ],
  [
    VALID_CONFIG.replaceAll("  n", "\tn"),
    "3:1",
    "YAML: Tabs are not allowed as indentation (and 2 more after it); indent with spaces",
  ],
  [
    VALID_CONFIG.replace("n2:", "2nd:"),
    "4:3 nodes.2nd",
    "invalid node name; use at most 40 letters, digits, `-`, `_` and `.`, starting with a letter",
  ],
  [
    VALID_CONFIG.replace("n1:", "pg-1:").replace("n2:", "PG_1:"),
    "4:3 nodes.PG_1",
    "node names PG_1 and pg-1 are equivalent in PostgreSQL; use names that differ in more than case, `-`, `_` and `.`",
  ],
  [VALID_CONFIG.replace("nodes:", "node:"), "2:1 node", "unknown key; did you mean nodes?"],
  [VALID_CONFIG.replace("clust", "clus"), "1:1 cluser", "unknown key; did you mean cluster?"],
  [
    VALID_CONFIG.replace("shop", "my shop"),
    "1:1 cluster",
    '"my shop" is not a valid cluster name; use at most 63 letters, digits, `_`, `.` and `-`, beginning with a letter or digit',
  ],
  [VALID_CONFIG.replace("shop", ""), "1:1 cluster", "an empty value is not a cluster name; use a string"],
  [`\`\`\`yaml\n${VALID_CONFIG}\`\`\`\n`, "1:1", "Markdown code fence, probably pasted by accident; remove this line"],
  [
    policy("at_least: 2"),
    "6:9",
    "YAML: Nested mappings are not allowed in compact mappings; put each nested key on its own line",
  ],
  [
    policy("at_least:9"),
    "6:1 policy.at_least",
    "the policy requires copies on 9 of 3 nodes; lower the number to 3 or less, or add nodes",
  ],
  [policy("at_least:two"), "6:1 policy.at_least", '"two" is not an integer; use an integer, as in at_least: 2'],
  [policy("2"), "6:1 policy", "2 does not specify what is counted; use { at_least: 2 }"],
  [
    policy(""),
    "6:1 policy",
    "an empty value is not a policy; use majority, all, semi_sync, other_zone, { at_least: N } or { zones: N }, or a combination of these",
  ],
  [
    VALID_CONFIG.replace("insecure: true", "insecure: maybe"),
    "7:1 insecure",
    '"maybe" is not true or false; use `insecure: true`, or remove this key',
  ],
  [
    VALID_CONFIG.replace("insecure: true", "tls: yes"),
    "7:1 tls",
    '"yes" is not a map; use { ca: PATH, cert: PATH, key: PATH }, or remove this key',
  ],
  [withLine("founded: 1"), "8:1 founded", "1 is not true or false; use `founded: true`, or remove this key"],
  [withLine("port: 7,432"), "8:1 port", '"7,432" is not a valid port number; use an integer from 1 to 65535'],
  [
    withLine("port: ${ADDRESS}"),
    "8:1 port",
    `"10.9.9.9" is not a valid port number (expanded from \${ADDRESS}); use an integer from 1 to 65535`,
  ],
  [withLine("timings: { detect: 1500 }"), "8:12 timings.detect", "1500 has no unit; write 1500ms"],
  [
    withLine("timings: { detect: 2M }"),
    "8:12 timings.detect",
    '"2M" is not a valid duration; use a value such as 1500ms or 2s',
  ],
  [withLine("timings: 2s"), "8:1 timings", '"2s" is not a map; use { detect: 1500ms }, or remove this key'],
  [
    withLine("postgres: { locale: de_DE }"),
    "8:13 postgres.locale",
    '"de_DE" is not a UTF-8 locale; use a name such as C.UTF-8 or de_DE.UTF-8 (`locale -a` lists the installed locales)',
  ],
  [
    withLine("postgres: { wal_segment_size: 5MB }"),
    "8:13 postgres.wal_segment_size",
    "the WAL segment size must be a power of two; use a value such as 4MB or 16MB",
  ],
  [
    withLine("rejoin: { max_rate: 100Mb }"),
    "8:11 rejoin.max_rate",
    '"100Mb" is not a valid size; use a value such as 100MB, or unlimited',
  ],
  [
    withLine("rejoin: { max_rate: 100Mbit/s }"),
    "8:11 rejoin.max_rate",
    '"100Mbit/s" is not a valid size; use a value such as 100MB, or unlimited',
  ],
  [
    withLine("data_dir: ~joe/pg"),
    "8:1 data_dir",
    "~joe/pg refers to another user's home directory; write the absolute path",
  ],
  [withLine("data_dir: ~"), "8:1 data_dir", "an empty value is not a path; specify the directory for this node's data"],
  [
    withLine("postgres: 5432"),
    "8:1 postgres",
    "5432 is not a map; add keys such as `port: 5432` below this key, or remove it",
  ],
  [
    withLine("postgres: { settings: { Work_Mem: 8MB } }"),
    "8:25 postgres.settings.Work_Mem",
    "PostgreSQL parameter names must be lower case; use work_mem",
  ],
  [
    withLine('postgres: { hba: "everybody welcome" }'),
    "8:13 postgres.hba.0",
    '"everybody welcome" is not a valid pg_hba.conf line; use the form `host all all 10.0.0.0/8 scram-sha-256`',
  ],
  [
    `x-node: &node { port: high }\n${VALID_CONFIG.replaceAll("{ host", "{ <<: *node, host")}`,
    "1:17 nodes.n1.port",
    '"high" is not a valid port number; use an integer from 1 to 65535',
  ],
  [
    `default: { port: 1 }\n${VALID_CONFIG}`,
    "1:1 default",
    "unknown key; valid keys here are data_dir, port, postgres, http, tls, rejoin, callbacks, timings, log, cluster, nodes, policy, regions, insecure, single_node, founded, adopt, backup, restore_from, masking, automatic, kubernetes",
  ],
  [
    withLine("kubernetes: { service: pg-rw, config_map: pg }"),
    "8:1 kubernetes.bootstrap_config_map",
    "required key is missing; set the name of the ConfigMap",
  ],
];

test.each(REJECTED)("%j is rejected at %s", async (text, location) => {
  expect(await loadText(text)).toMatchObject({ config: null, locations: [location] });
});

test.each(REJECTED)("the message for %j", { tags: ["wording"] }, async (text, location, message) => {
  const { lines } = await loadText(text);
  expect(lines).toEqual([`quorate.yaml:${location}${location.includes(" ") ? ":" : ""} ${message}`]);
});
