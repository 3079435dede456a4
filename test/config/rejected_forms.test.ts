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
    '"10.0.0.2:7432" is not a host; write 10.0.0.2 alone; a port has a key of its own',
  ],
  [
    host('"[fe80::2]:7432"'),
    "4:9 nodes.n2.host",
    '"[fe80::2]:7432" is not a host; write fe80::2 alone; a port has a key of its own',
  ],
  [
    host("http://10.0.0.2/"),
    "4:9 nodes.n2.host",
    '"http://10.0.0.2/" is not a host; write 10.0.0.2 alone; a port has a key of its own',
  ],
  [
    host("10.0.0.256"),
    "4:9 nodes.n2.host",
    '"10.0.0.256" is not a host; each part of an address is a number from 0 to 255, without zeros before it',
  ],
  [
    host("010.0.0.2"),
    "4:9 nodes.n2.host",
    '"010.0.0.2" is not a host; each part of an address is a number from 0 to 255, without zeros before it',
  ],
  [
    host("müller.example"),
    "4:9 nodes.n2.host",
    '"müller.example" is not a host; write xn--mller-kva.example, as this name is known to the DNS',
  ],
  [
    host("db1 db2"),
    "4:9 nodes.n2.host",
    '"db1 db2" is not a host; write one name or address: letters, digits, `-`, `_` and dots',
  ],
  [host("7"), "4:9 nodes.n2.host", "7 is not a host; write its name or address"],
  [host('""'), "4:9 nodes.n2.host", '"" is not a host; write one name or address: letters, digits, `-`, `_` and dots'],
  [host("[a, b]"), "4:9 nodes.n2.host", '["a","b"] is not a host; write its name or address'],
  [
    host("${MISSING}"),
    "4:9 nodes.n2.host",
    "the variable MISSING is not set; set it where this command runs, or write ${MISSING:-DEFAULT}",
  ],
  [
    host("${EMPTY}"),
    "4:9 nodes.n2.host",
    "the variable EMPTY is empty; set it where this command runs, or write ${EMPTY:-DEFAULT}",
  ],
  [
    host("${MISSING:?set it}"),
    "4:9 nodes.n2.host",
    "${MISSING:?set it} is no variable; write ${NAME} or ${NAME:-DEFAULT}, or $${MISSING:?set it} for this very text",
  ],
  [
    host("${WORDS}"),
    "4:9 nodes.n2.host",
    '"a b" is not a host (the file has ${WORDS}); write one name or address: letters, digits, `-`, `_` and dots',
  ],
  [
    host("{{ address }}"),
    "4:13",
    "a template that was not filled in; run the program that it is for, or write the value",
  ],
  [host("“10.0.0.2”"), "4:9 nodes.n2.host", '"“10.0.0.2”" is not a host; type " or no quotes at all'],
  [
    VALID_CONFIG.replace(N2, "10.0.0.2:7432"),
    "4:3 nodes.n2.host",
    '"10.0.0.2:7432" is not a host; write 10.0.0.2 alone; a port has a key of its own',
  ],
  [VALID_CONFIG.replace(N2, ""), "4:3 nodes.n2", "nothing is not a node; write it like { host: 10.0.0.1 }"],
  [VALID_CONFIG.replace(N2, "7"), "4:3 nodes.n2", "7 is not a node; write it like { host: 10.0.0.1 }"],
  [
    VALID_CONFIG.replace("  n2", "\u00a0 n2"),
    "4:1",
    "no ordinary space, but one that web pages and word processors write; type a space there",
  ],
  [
    VALID_CONFIG.replaceAll("  n", "\tn"),
    "3:1",
    "YAML: Tabs are not allowed as indentation (and 2 more behind it); indent with spaces",
  ],
  [
    VALID_CONFIG.replace("n2:", "2nd:"),
    "4:3 nodes.2nd",
    "not a node id; use a letter, then letters, digits, `-`, `_` and `.`, at most 40",
  ],
  [
    VALID_CONFIG.replace("n1:", "pg-1:").replace("n2:", "PG_1:"),
    "4:3 nodes.PG_1",
    "Postgres takes PG_1 and pg-1 for the same name; let them differ in more than capitals, `-`, `_` and `.`",
  ],
  [VALID_CONFIG.replace("nodes:", "node:"), "2:1 node", "unknown key; did you mean nodes?"],
  [VALID_CONFIG.replace("clust", "clus"), "1:1 cluser", "unknown key; did you mean cluster?"],
  [
    VALID_CONFIG.replace("shop", "my shop"),
    "1:1 cluster",
    '"my shop" is not a cluster name; begin with a letter or a digit, then use those, `_`, `.` and `-`, at most 63',
  ],
  [VALID_CONFIG.replace("shop", ""), "1:1 cluster", "nothing is not a cluster name; write a text"],
  [`\`\`\`yaml\n${VALID_CONFIG}\`\`\`\n`, "1:1", "the fence of a code block, copied along; remove this line"],
  [
    policy("at_least: 2"),
    "6:9",
    "YAML: Nested mappings are not allowed in compact mappings; put the nested keys on lines of their own",
  ],
  [policy("at_least:9"), "6:1 policy.at_least", "copies on 9 of 3 nodes; lower it to 3 or less, or add nodes"],
  [policy("at_least:two"), "6:1 policy.at_least", '"two" is not a whole number; write one, as in at_least: 2'],
  [policy("2"), "6:1 policy", "2 does not say what it counts; write { at_least: 2 }"],
  [
    policy(""),
    "6:1 policy",
    "nothing is not a policy; write majority, all, semi_sync, other_zone, { at_least: N } or { zones: N }, or a tree of these",
  ],
  [
    VALID_CONFIG.replace("insecure: true", "insecure: maybe"),
    "7:1 insecure",
    '"maybe" is not true or false; write `insecure: true` or remove it',
  ],
  [
    VALID_CONFIG.replace("insecure: true", "tls: yes"),
    "7:1 tls",
    '"yes" is not a block of keys; write { ca: PATH, cert: PATH, key: PATH }, or remove it',
  ],
  [withLine("founded: 1"), "8:1 founded", "1 is not true or false; write `founded: true` or remove it"],
  [withLine("port: 7,432"), "8:1 port", '"7,432" is not a port; write a whole number from 1 to 65535'],
  [
    withLine("port: ${ADDRESS}"),
    "8:1 port",
    '"10.9.9.9" is not a port (the file has ${ADDRESS}); write a whole number from 1 to 65535',
  ],
  [withLine("timings: { detect: 1500 }"), "8:12 timings.detect", "1500 has no unit; write 1500ms"],
  [withLine("timings: { detect: 2M }"), "8:12 timings.detect", '"2M" is not a duration; write it like 1500ms or 2s'],
  [withLine("timings: 2s"), "8:1 timings", '"2s" is not a block of keys; write { detect: 1500ms }, or remove it'],
  [
    withLine("postgres: { locale: de_DE }"),
    "8:13 postgres.locale",
    '"de_DE" is not a locale with UTF-8; write it like C.UTF-8 or de_DE.UTF-8 (`locale -a` lists those of a host)',
  ],
  [
    withLine("postgres: { wal_segment_size: 5MB }"),
    "8:13 postgres.wal_segment_size",
    "a WAL segment has 1, 2, 4, 8 MB and so on; write 4MB or 16MB",
  ],
  [
    withLine("rejoin: { max_rate: 100Mb }"),
    "8:11 rejoin.max_rate",
    '"100Mb" is not a size; write it like 100MB, or unlimited',
  ],
  [
    withLine("rejoin: { max_rate: 100Mbit/s }"),
    "8:11 rejoin.max_rate",
    '"100Mbit/s" is not a size; write it like 100MB, or unlimited',
  ],
  [withLine("data_dir: ~joe/pg"), "8:1 data_dir", "~joe/pg names the home of another user; write the whole path"],
  [withLine("data_dir: ~"), "8:1 data_dir", "nothing is not a path; name the folder for this node's data"],
  [
    withLine("postgres: 5432"),
    "8:1 postgres",
    "5432 is not a block of keys; write keys like `port: 5432` below it, or remove it",
  ],
  [
    withLine("postgres: { settings: { Work_Mem: 8MB } }"),
    "8:25 postgres.settings.Work_Mem",
    "Postgres' names are lower case; write work_mem",
  ],
  [
    withLine('postgres: { hba: "everybody welcome" }'),
    "8:13 postgres.hba.0",
    '"everybody welcome" is not a line of pg_hba.conf; write it like `host all all 10.0.0.0/8 scram-sha-256`',
  ],
  [
    `x-node: &node { port: high }\n${VALID_CONFIG.replaceAll("{ host", "{ <<: *node, host")}`,
    "1:17 nodes.n1.port",
    '"high" is not a port; write a whole number from 1 to 65535',
  ],
  [
    `default: { port: 1 }\n${VALID_CONFIG}`,
    "1:1 default",
    "unknown key; known here: data_dir, port, postgres, http, tls, rejoin, callbacks, timings, log, cluster, nodes, policy, insecure, founded",
  ],
];

test.each(REJECTED)("%j is rejected at %s", async (text, location) => {
  expect(await loadText(text)).toMatchObject({ config: null, locations: [location] });
});

test.each(REJECTED)("the message for %j", { tags: ["wording"] }, async (text, location, message) => {
  const { lines } = await loadText(text);
  expect(lines).toEqual([`quorate.yaml:${location}${location.includes(" ") ? ":" : ""} ${message}`]);
});
