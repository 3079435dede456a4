/** docs/reference/configuration.md, from the descriptions in the zod schema. */

import type { KeyDefault } from "../../src/config/key.js";
import { PROBLEMS_MAX } from "../../src/config/problems.js";
import { formatKilobytes } from "../../src/config/units.js";
import { YAML_LIMITS } from "../../src/config/yaml_limits.js";
import type { Annotated } from "./json_schema.js";
import { code, codeBlock, page, paragraph, requireNone, table } from "./markdown.js";

export interface Key {
  /** Such as `postgres.port`, without `nodes.NAME`. */
  readonly path: string;
  readonly scope: "cluster" | "node" | "both";
  readonly schema: Annotated;
}

function keysBelow(block: Annotated, prefix = ""): readonly (readonly [string, Annotated])[] {
  return Object.entries(block.properties ?? {}).flatMap(([name, schema]) => [
    [`${prefix}${name}`, schema] as const,
    ...keysBelow(schema, `${prefix}${name}.`),
  ]);
}

export function configurationKeys(root: Annotated): readonly Key[] {
  const top = new Map(keysBelow(root));
  const node = new Map(keysBelow(root.properties?.nodes?.additionalProperties || {}));
  const keys = [...new Map([...top, ...node])].map(([path, schema]): Key => {
    return { path, schema, scope: !node.has(path) ? "cluster" : top.has(path) ? "both" : "node" };
  });
  requireNone(
    "configuration keys without a description",
    keys.filter(({ schema }) => !schema.description).map(({ path }) => path),
  );
  return keys;
}

function typeOf({ form, type, properties }: Annotated): string {
  if (form === undefined && type === "array") return "list";
  if (form === undefined) return type === "string" ? "string" : properties === undefined ? "map" : "section";
  switch (form.kind) {
    case "integer":
      return `integer, ${form.min} to ${form.max}`;
    case "duration":
      return `duration, \`${form.minMs}ms\` to \`${form.maxMs / 1000}s\``;
    case "size": {
      const { min, max, word } = form.bounds;
      const range = `size, ${code(formatKilobytes(min))} to ${code(formatKilobytes(max))}`;
      return word === undefined ? range : `${range}, or ${code(word)}`;
    }
    case "log_level":
      return form.levels.map(code).join(", ");
    case "name":
    case "label":
      return "string";
    case "hba":
      return "list or string";
    case "schedule":
      return "section, or `off`";
    case "boolean_or_auto":
      return "boolean, or `auto`";
    case "boolean":
    case "host":
    case "node":
    case "policy":
      return form.kind;
  }
}

function defaultOf(keyDefault: KeyDefault | undefined): string {
  if (typeof keyDefault !== "object") return keyDefault ?? "";
  return "text" in keyDefault ? keyDefault.text : code(String(keyDefault.value));
}

const VALUES = [
  ["boolean", "`true`, `yes`, `on`, `false`, `no`, `off`, in any case"],
  ["integer", '`5432`, `"5432"`, `5_432`'],
  ["size", "`100MB`, `100 MB`, `1.5GB`, `10G`. The unit is required. As in PostgreSQL, 1 MB is 1024 kB."],
  ["duration", "`1500ms`, `1.5 s`, `1m`, `1 min`. The unit is required."],
  ["host", "A name, which may contain `_`, or an IP address; IPv6 with or without brackets."],
  ["node", "`n1: 10.0.0.1` is short for `n1: { host: 10.0.0.1 }`."],
  ["policy", "`at_least:2` is short for `{ at_least: 2 }`, and `zones:2` for `{ zones: 2 }`."],
  ["path", "Relative to the directory of the file. `~/` is the home directory of the user who runs the command."],
];

const ENVIRONMENT = [
  ["`QUORATE_CONFIG`", "Configuration file for commands without `-c`."],
  [
    "`QUORATE_NODE`",
    "Name of the local node, unless `--node` is given. Not needed if the node's `host` is a name or address of this machine.",
  ],
  ["`QUORATE_ZONE`", "Zone that this node reports with `automatic.zone`. A label `zone` in the file takes precedence."],
  ["`QUORATE_OS_USER`", "Operating system user for the sidecar and PostgreSQL, if root starts the sidecar."],
  ["`QUORATE_SUPERUSER_PASSWORD`", "Takes precedence over `postgres.superuser.password_file`."],
  ["`QUORATE_REPLICATION_PASSWORD`", "Takes precedence over `postgres.replication.password_file`."],
  [
    "`QUORATE_COMMIT_GUARD_DIR`",
    "Directory of the commit guard's module, for the sidecar and `quorate commit-guard install`. Default: `pg_config --pkglibdir`.",
  ],
  [
    "`QUORATE_REWIND_FROM_MB`",
    "Data size in MB from which a diverged node is rewound with `pg_rewind` instead of cloned. Default: 2048.",
  ],
  [
    "`QUORATE_FORWARD_POSTGRES_LOG`",
    "If `on`, the sidecar also logs each new line of the PostgreSQL log, as the event `postgres_log`. Default: `off`, but `on` in the container image.",
  ],
];

export function configurationPage(keys: readonly Key[]): string {
  const keyTable = (tableScope: Key["scope"]) =>
    table(
      ["Key", "Type", "Default", "Description"],
      keys
        .filter(({ scope }) => scope === tableScope)
        .map(({ path, schema }) => [
          code(path),
          typeOf(schema),
          defaultOf(schema.keyDefault),
          schema.description ?? "",
        ]),
    );
  return page("Configuration reference", "src/config/schema.ts", [
    paragraph(`Every key of \`quorate.yaml\`. One file describes the whole cluster, and every host has the same copy.
      \`quorate config check\` validates it. Unknown keys are errors.`),
    paragraph(`Save this file, and the password, secret and SQL files that it names, as UTF-8. UTF-16 with a byte order
      mark is read too, except for certificates and keys. A file in another encoding, such as Windows-1252, is refused.
      In \`.pgpass\`, a service file or a pgBackRest \`config_file\`, only the entries that Quorate uses must be UTF-8.`),
    "## Cluster keys",
    "These keys are allowed only at the top level.",
    keyTable("cluster"),
    "## Node keys",
    "These keys are allowed only in a node, under `nodes.NAME`.",
    keyTable("node"),
    "## Keys for the cluster or a node",
    "At the top level these keys apply to all nodes. A value under `nodes.NAME` takes precedence for that node.",
    keyTable("both"),
    "## Value formats",
    table(["Type", "Format"], VALUES),
    paragraph(`A file may have up to 1 MB, ${YAML_LIMITS.tokens} YAML tokens, ${YAML_LIMITS.keys} keys in one map,
      ${YAML_LIMITS.aliases} aliases and ${YAML_LIMITS.depth} levels of nesting. The first ${PROBLEMS_MAX} errors are printed.`),
    "## Variables and anchors",
    paragraph(`\`\${NAME}\` and \`\${NAME:-DEFAULT}\` in a value are replaced with an environment variable, which must be set for
      both the sidecar and commands. An unset or empty variable without a default is an error. \`$\${NAME}\` produces the literal
      text \`\${NAME}\`. Variables are not expanded in \`labels\`, \`postgres.settings\` and \`postgres.hba\`.`),
    paragraph(`YAML anchors and merge keys (\`<<: *node\`) are supported. A top-level key is ignored if it begins with \`x-\`,
      or if it only defines anchors.`),
    "## Environment variables",
    "The systemd unit reads these from `/etc/default/quorate`. Give that file mode 0600 if it contains a password.",
    table(["Variable", "Description"], ENVIRONMENT),
    "## JSON Schema",
    paragraph(`[quorate.schema.json](quorate.schema.json) provides completion and validation in editors. The npm package
      includes it. For editors that use yaml-language-server, put its path in the first line of the file:`),
    codeBlock(
      "# yaml-language-server: $schema=/usr/local/lib/node_modules/quorate/docs/reference/quorate.schema.json",
      "yaml",
    ),
    paragraph(`The schema checks keys and value formats. Only \`quorate config check\` checks the ranges of sizes and
      durations, and rules that involve several keys. For an editor to accept the file, begin top-level keys that only define
      anchors with \`x-\`, and quote variables inside \`{ }\` and \`[ ]\`.`),
  ]);
}
