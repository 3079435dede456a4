/** The import rules (see design/code-layout.md). */

/** The directories of src, lowest first. Each may import only those before it, so no two import each other. */
const TOP_LEVEL = [
  "core",
  "platform",
  "json_output",
  "grpc",
  "postgres",
  "witness",
  "config",
  "sidecar",
  "supervision",
  "admin_client",
  "cli",
  "features",
  "local_cluster",
  "commands",
  "startup",
];

const COMMAND_LINE = [
  "core",
  "config",
  "json_output",
  "platform",
  "platform/(telemetry|tls)",
  "grpc/admin_(request_)?client",
];

/**
 * The components of src, and the other parts of src that each may import. A new directory needs an entry.
 * A subdirectory with its own entry is not part of its parent, on either side.
 */
const MAY_IMPORT = {
  core: [],
  platform: [],
  "platform/tls": ["platform"],
  "platform/telemetry": ["core"],
  json_output: ["core"],
  grpc: ["core", "platform/(deployment|progress|scheduling/starvation|tcp_probe|tls)"],
  postgres: ["core", "platform", "postgres/(backup_repository|data_replacement)"],
  "postgres/backup_repository": [
    "core/(wal|lookup|messages/(forks|postgres_facts)|ruleset/ruleset)",
    "platform",
    "postgres/(data_directory/(segment_name|wal_scan)|repeatable_archive)",
  ],
  // It starts no server. It frees the shared memory of a killed one, whose directory it moves.
  "postgres/data_replacement": [
    "core",
    "platform",
    "postgres/data_directory/(data_dir|external_dirs|missing_disks)",
    "postgres/server/fence",
  ],
  witness: [
    "core",
    "platform",
    "platform/tls/(certificate_reloader|channel_binding)",
    "postgres/(data_directory|data_replacement|session|wal_stream)",
    "postgres/monitoring/disk_space",
    "postgres/replication/(connection|slots)",
    "postgres/rulesets/(ruleset_tracker|wal_message)",
    "postgres/server/timeouts",
  ],
  config: [
    "core",
    "platform/(deployment|shell_quote|tls|user_text)",
    "postgres/(backup_repository/settings|ident_lines|managed_settings|repeatable_archive)",
  ],
  "sidecar/event_loop": ["core"],
  "sidecar/state_files": ["config/cluster_config", "core", "platform/(durable_files|process/os_user)"],
  "sidecar/charts": ["core"],
  "sidecar/http": [
    "config/redaction",
    "core",
    "json_output/(schemas|status_snapshot)",
    "platform/(process/script_file|telemetry)",
    "sidecar/charts",
  ],
  "sidecar/node": [
    "config",
    "core",
    "grpc",
    "json_output/(status|status_snapshot|status_snapshot_parts)",
    "(platform|postgres)/[^/]+",
    "sidecar/(event_loop|http|state_files)",
  ],
  supervision: ["core", "platform", "postgres", "sidecar/(event_loop|http|node)"],
  admin_client: [...COMMAND_LINE, "grpc/wire/limits", "postgres/(data_replacement/deletion|watchdog_files/pid_file)"],
  cli: [...COMMAND_LINE, "admin_client"],
  // TOP_LEVEL and FEATURE_RULES restrict this further.
  features: ["(?!main)[^/]+"],
  local_cluster: [
    "config",
    "core/ruleset/(read_)?policy",
    "core/status/cluster_state",
    "grpc/admin_client",
    "json_output/schemas",
    "platform/process/(os_user|run_as_user|script_file|server_memory|start_child)",
    "postgres/(binaries/binaries|commit_guard/location)",
  ],
  "local_cluster/testing": [
    "config/(units|load)",
    "core/(messages/admin_requests|ruleset/policy)",
    "features/pooler/agent",
    "grpc/admin_request_client",
    "local_cluster",
    "platform/process/(no_debugger|os_user|start_child)",
    "postgres/binaries/binaries",
  ],
  commands: [...COMMAND_LINE, "admin_client", "cli", "features", "sidecar/charts"],
  "commands/demo": [
    "admin_client/(context|errors)",
    "cli/(context|output/(render|terminal))",
    "core/ruleset/policy",
    "json_output/schemas",
    "local_cluster",
  ],
  startup: ["cli/arguments/leading_options", "commands", "commands/run", "config", "main", "platform"],
  // The composition root of a sidecar, and the only directory that imports all adapters.
  "commands/run": [
    // The web page shows the output of `quorate status` and `quorate history`.
    "admin_client/(analysis/(history|warnings)|sidecars/status_query)",
    "cli/output/terminal",
    "commands/output/status_text",
    "(config|core|features|grpc|json_output|platform|postgres|sidecar|supervision|witness)",
  ],
};

/** Matches the rest of a path that is in no component below the module. */
const outsideComponents = (module) =>
  Object.keys(MAY_IMPORT)
    .filter((component) => component.startsWith(`${module}/`))
    .map((component) => `(?!${component.slice(module.length + 1)}/)`)
    .join("");

/** A module is either a file or a directory: core/timings.ts or core/wal/. */
const target = (module) => `^src/${module}(/${outsideComponents(module)}|[.]ts$)`;

const topLevelRules = TOP_LEVEL.map((directory, i) => ({
  name: `top-level-${directory}`,
  severity: "error",
  comment: `src/${directory} may import only the directories before it in TOP_LEVEL`,
  from: { path: `^src/${directory}/` },
  to: { path: "^src/[^/]+/", pathNot: TOP_LEVEL.slice(0, i + 1).map((allowed) => `^src/${allowed}/`) },
}));

/** The layers of the core, lowest first. A module may import lower layers, but not other modules of its own layer. */
const CORE_LAYERS = [
  ["failure"],
  [
    "assert",
    "limits",
    "bigint_json",
    "shallow_equal",
    "snake_case",
    "lookup",
    "lease_bounds",
    "nearest_word",
    "hints",
    "releases",
    "sql_hint",
  ],
  ["timings", "rename_keys"],
  ["wal"],
  ["ruleset"],
  ["quorum"],
  ["messages"],
  ["state"],
  ["view"],
  ["automation"],
  ["proposal", "retention", "term"],
  ["operations"],
  ["acceptor", "detector", "coordinator", "leader", "standby"],
  ["sidecar_restart"],
  ["status"],
  ["invariants", "polling"],
  ["step", "next_tick", "ports"],
];

/** The layers of src/postgres, lowest first. The same rule applies. */
const POSTGRES_LAYERS = [
  ["versions"],
  ["data_directory", "hba_lines", "ident_lines", "managed_settings", "repeatable_archive", "sql"],
  ["binaries", "session"],
  ["server"],
  ["private_server", "replication", "rulesets", "truncation", "validation"],
  ["commit_guard", "roles", "wal_stream", "watchdog_files"],
  ["clone"],
  ["local_options"],
  ["monitoring", "takeover"],
  ["operations"],
  ["local_postgres"],
];

const layerRules = (directory, layers) =>
  layers.flatMap((layer, i) =>
    layer.map((moduleName) => ({
      name: `${directory}-${moduleName}`,
      severity: "error",
      comment: `src/${directory}/${moduleName} may import itself and the lower layers: ${layers.slice(0, i).flat().join(", ")}`,
      from: { path: target(`${directory}/${moduleName}`) },
      to: {
        path: target(directory),
        pathNot: [moduleName, ...layers.slice(0, i).flat()].map((allowed) => target(`${directory}/${allowed}`)),
      },
    })),
  );

/** Helpers that every directory except the core may import. */
const SHARED =
  "(core/(failure|sql_hint)|platform/(duties|errors|exists|format|host_port|host_resolver|json_file|mutex|periodic|polling|process/run_program)|postgres/(versions|session/(deadline|destroy_client)))";

const directoryRules = Object.entries(MAY_IMPORT).map(([directory, allowed]) => ({
  name: `${directory}-imports`,
  severity: "error",
  comment: `src/${directory} may import ${["itself", ...allowed].join(", ")} and nothing else in src`,
  from: { path: `^src/${directory}/${outsideComponents(directory)}` },
  to: { path: "^src/", pathNot: [directory, SHARED, ...allowed].map(target) },
}));

/** These run outside a sidecar, and need neither its adapters nor the command line. */
const STANDALONE = {
  feed: ["core/wal/lsn", "postgres/session/(conninfo|logical_session|login)"],
  migration: [
    "core/lookup",
    "platform",
    "postgres/roles/login_check",
    "postgres/session/(conninfo|logical_session|login|scram_verifier|startup_options|user_parameters)",
    "postgres/sql/(authentication|lexer|migration_state)",
  ],
  pooler: [
    "core",
    "config",
    "platform",
    "platform/(telemetry/log|tls)",
    "grpc/route_client",
    "postgres/session/saslprep_client",
  ],
};

const part = (names) => target(`features/[^/]+/(${names})`);
/** Modules outside the core that perform no I/O. */
const PURE_HELPERS = [
  "json_output/(backup|membership|restore|restored_copy|settings)",
  "admin_client/(refusal|analysis/(home_region|pending_settings|takeover_summary|what_if))",
  "config/(automatic_zone|cron|desired_ruleset|units)",
  "platform/tested_versions",
  "sidecar/http/health",
  "postgres/(hba_lines|ident_lines|managed_settings|repeatable_archive)",
  "postgres/backup_repository/choose_backup",
  "postgres/server/wal_budget",
];
const FEATURE_INTERNALS = "^src/features/[^/]+/[^/]+/";

/** The files directly in a feature's directory are its entry points. Its subdirectories are private. */
const FEATURE_RULES = [
  {
    name: "feature-entry-points",
    comment: "a feature may import only the entry points of another feature",
    from: { path: "^src/features/([^/]+)/" },
    to: { path: FEATURE_INTERNALS, pathNot: "^src/features/$1/" },
  },
  {
    name: "feature-internals",
    comment: "other directories may import only the entry points of a feature",
    from: { path: "^src/", pathNot: "^src/features/" },
    to: { path: FEATURE_INTERNALS },
  },
  {
    name: "decisions-are-pure",
    comment:
      "a feature's decide module performs no I/O: it may run only the core, other decisions and error constructors",
    from: { path: part("decide") },
    to: {
      dependencyTypesNot: ["type-only"],
      pathNot: [
        part("decide|schema"),
        ...PURE_HELPERS.map(target),
        target("(core|admin_client/errors|platform/(errors|format|shell_quote))"),
      ],
    },
  },
  {
    name: "service-imports-no-command",
    comment: "a feature's service must not depend on the command line",
    from: { path: part("service") },
    to: { path: [part("command"), target("cli")] },
  },
  ...Object.entries(STANDALONE).map(([feature, allowed]) => ({
    name: `${feature}-is-standalone`,
    comment: `apart from its command, src/features/${feature} may import only ${allowed.join(", ")}`,
    from: { path: `^src/features/${feature}/`, pathNot: part("command|text|schema") },
    to: { path: "^src/", pathNot: [`features/${feature}`, SHARED, ...allowed].map(target) },
  })),
].map((rule) => ({ ...rule, severity: "error" }));

const MAY_IMPORT_CHILD_PROCESS = [
  "platform/process/start_child",
  // Synchronous calls: the process list for fencing, and the wrapper of restore_command.
  "platform/process/run_as_user|postgres/server/guarded_fetch",
];

/** The modules that may call `startChild`. All others use platform/process/run_program.ts, which awaits a program's end. */
const MAY_SPAWN = [
  "platform/process/run_program",
  // Fencing and postmaster startup.
  "supervision/fencing_watchdog/fencing_watchdog|postgres/server/process",
  // Processes that must outlive their parent.
  "postgres/private_server/launch|supervision/failsafe/service/child|features/pooler/service/guard",
  // Processes that exchange messages with their parent.
  "platform/(process/root_shell|scheduling/server_priority)|postgres/clone/base_backup",
  // The daemons of local clusters.
  "local_cluster/(sidecars|testing/(pooler|pooler_main|supervisor))",
];

module.exports = {
  forbidden: [
    ...topLevelRules,
    ...directoryRules,
    ...FEATURE_RULES,
    ...layerRules("core", CORE_LAYERS),
    ...layerRules("postgres", POSTGRES_LAYERS),
    {
      name: "core-is-pure",
      severity: "error",
      comment: "src/core must not import other directories, packages or Node.js modules",
      from: { path: "^src/core/" },
      to: { pathNot: "^src/core/" },
    },
    {
      name: "programs-use-run-program",
      severity: "error",
      comment: "run programs with src/platform/process/run_program.ts, or add the module and the reason to MAY_SPAWN",
      from: { path: "^src/", pathNot: MAY_SPAWN.map((modules) => target(`(${modules})`)) },
      to: { path: target("platform/process/start_child"), dependencyTypesNot: ["type-only"] },
    },
    {
      name: "children-use-start-child",
      severity: "error",
      comment: "a child that fails to start can end its parent: use runProgram or startChild from src/platform/process",
      from: { path: "^src/", pathNot: MAY_IMPORT_CHILD_PROCESS.map((modules) => target(`(${modules})`)) },
      to: { path: "^(node:)?child_process$", dependencyTypesNot: ["type-only"] },
    },
    {
      name: "admin-parses-no-arguments",
      severity: "error",
      comment: "src/admin_client and src/json_output must not depend on the command-line parser",
      from: { path: "^src/(admin_client|json_output)/" },
      to: { path: "node_modules/commander/" },
    },
    {
      name: "simulator-imports-no-adapter",
      severity: "error",
      comment: "the simulator runs the real core and event loop, and must not import any adapter",
      from: { path: "^test/simulation/" },
      to: { path: "^src/", pathNot: ["core", "sidecar/event_loop"].map(target) },
    },
    {
      name: "unlisted-directory",
      severity: "error",
      comment: "a new directory in src needs an entry in MAY_IMPORT",
      from: { path: "^src/[^/]+/", pathNot: Object.keys(MAY_IMPORT).map((directory) => `^src/${directory}/`) },
      to: {},
    },
    {
      name: "unordered-directory",
      severity: "error",
      comment: "a new directory in src needs a position in TOP_LEVEL",
      from: { path: "^src/[^/]+/", pathNot: TOP_LEVEL.map((directory) => `^src/${directory}/`) },
      to: {},
    },
    {
      name: "src-imports-no-tests",
      severity: "error",
      comment: "src must not depend on tests or benchmarks",
      from: { path: "^src/" },
      to: { path: "^(test|tools|bench)/" },
    },
    {
      name: "no-cycles",
      severity: "error",
      // Includes type imports: exempting them would also exempt every cycle that contains one.
      comment: "files in an import cycle cannot be understood separately",
      from: { path: "^(src|bench|tools)/" },
      to: { circular: true },
    },
    {
      name: "resolvable",
      severity: "error",
      from: { path: "^(src|test|tools|bench)/" },
      to: { couldNotResolve: true },
    },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "node", "default", "types"],
      extensions: [".ts", ".js", ".json"],
    },
  },
};
