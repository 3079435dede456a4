/**
 * The import rules (see docs/development/code-layout.md).
 * Each directory of src lists the other parts of src that it may import. Any other import is an error,
 * so a new directory needs an entry here before it can be used.
 */
const MAY_IMPORT = {
  core: [],
  runtime: ["core"],
  // The adapter for the backup repository, from which standbys also clone and fetch WAL.
  repository: [
    "core/(wal|lookup|messages/(forks|postgres_facts)|ruleset/ruleset)",
    "platform",
    "postgres/data_directory/(segment_name|wal_scan)",
  ],
  // Swaps, keeps, lists and deletes a node's data. It starts no process.
  datadir: ["core", "platform", "postgres/data_directory/(data_dir|external_dirs|missing_disks)"],
  postgres: ["repository", "core", "datadir", "runtime/ports", "platform", "no_debugger"],
  // The operating system: processes, users, files, systemd.
  platform: [],
  // Certificate identities, loading and generation, shared by the configuration and the transport.
  tls: ["platform"],
  transport: ["core", "platform/deployment", "runtime/ports", "tls"],
  store: ["core", "platform/(durable_files|os_user)", "runtime/ports"],
  telemetry: ["core", "runtime/ports"],
  config: [
    "repository/settings",
    "core",
    "platform/(deployment|shell_quote)",
    "postgres/(ident_lines|managed_settings)",
    "tls",
  ],
  // Pure functions from data to SVG, shared by the sidecar's web page and reports.
  drawing: ["core"],
  http: ["core", "drawing", "telemetry", "api/(schemas|status_snapshot)"],
  // The public JSON schemas, and the status snapshot that fills them.
  api: ["features/[^/]+/schema", "core", "runtime/(fault_tolerance|failover_estimate|voter_status)"],
  // The logic of the administrative commands, without argument parsing.
  admin: [
    "api",
    "features",
    "core",
    "config",
    "datadir/deletion",
    "platform",
    "telemetry",
    "tls",
    "transport/admin_(request_)?client",
  ],
  // Argument parsing and output.
  cli: [
    "admin",
    "api",
    "features",
    "core",
    "config",
    "drawing",
    "platform",
    "telemetry",
    "tls",
    "transport/admin_(request_)?client",
  ],
  // The adapter for a witness, which stores recent WAL and runs no PostgreSQL server.
  witness: [
    "core",
    "datadir",
    "runtime/ports",
    "postgres/data_directory",
    "platform",
    "postgres/replication/(connection|slots)",
    "postgres/rulesets/(ruleset_tracker|wal_message)",
    "postgres/server/timeouts",
    "postgres/session",
    "postgres/wal_stream",
    "postgres/monitoring/disk_space",
    "tls/(certificate_reloader|channel_binding)",
  ],
  // What every service needs of its node, and the parts of a node that belong to no feature.
  node: [
    "api/status_snapshot(_parts)?",
    "config",
    "core",
    "datadir",
    "http",
    "no_debugger",
    "platform",
    "postgres",
    "repository",
    "runtime",
    "store",
    "telemetry",
    "tls",
    "transport",
  ],
  // Everything but the composition root and the local clusters. FEATURE_RULES restricts this further.
  features: ["(?!sidecar|main|demo|local_cluster|testing)[^/]+"],
  // The composition root of a node, and the only directory that imports all adapters.
  sidecar: [
    // The web page shows the output of `quorate status` and `quorate history`.
    "admin/(analysis/(history|warnings)|sidecars/status_query)",
    "api/(inspection_)?schemas",
    "cli/output/(status_text|terminal)",
    "api/status_snapshot(_parts)?",
    "repository",
    "core",
    "runtime",
    "config",
    "datadir",
    "http",
    "features",
    "no_debugger",
    "node",
    "postgres",
    "store",
    "platform",
    "telemetry",
    "tls",
    "transport",
    "witness",
  ],
  demo: [
    "local_cluster",
    "core/ruleset/policy",
    "admin/(context|errors)",
    "api/schemas",
    "cli/(context|output/render)",
  ],
  // A cluster on one machine, for the demo, the tests and the benchmarks.
  local_cluster: [
    "platform/run_as_user",
    "config",
    "core/ruleset/(read_)?policy",
    "core/status/cluster_state",
    "transport/(admin_)?client",
    "api/schemas",
  ],
  // `quorate/testing`: local clusters for application tests.
  testing: [
    "local_cluster",
    "no_debugger",
    "features/pooler/agent",
    "config/(units|load)",
    "core/(messages/admin_requests|ruleset/policy)",
    "platform/os_user",
    "postgres/binaries/binaries",
    "transport/admin_request_client",
  ],
};

/** A module is either a file or a directory: runtime/ports.ts or runtime/ports/. */
const target = (module) => `^src/${module}(/|[.]ts$)`;

/** The layers of the core, lowest first. A module may import lower layers, but not other modules of its own layer. */
const CORE_LAYERS = [
  [
    "assert",
    "limits",
    "bigint_json",
    "shallow_equal",
    "snake_case",
    "lookup",
    "lease_bounds",
    "nearest_word",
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
  ["step", "next_tick"],
];

/** The layers of src/postgres, lowest first. The same rule applies. */
const POSTGRES_LAYERS = [
  ["versions"],
  ["data_directory", "ident_lines", "managed_settings", "sql"],
  ["binaries", "session"],
  ["server"],
  ["fencing_watchdog", "private_server", "replication", "rulesets", "truncation", "validation"],
  ["commit_guard", "roles", "wal_stream"],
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
        path: `^src/${directory}/`,
        pathNot: [moduleName, ...layers.slice(0, i).flat()].map((allowed) => target(`${directory}/${allowed}`)),
      },
    })),
  );

/** Helpers that every directory except the core may import. */
const SHARED =
  "(core/sql_hint|platform/(duties|errors|exists|format|json_file|periodic|polling|run_program)|postgres/(versions|session/(deadline|destroy_client)))";

const directoryRules = Object.entries(MAY_IMPORT).map(([directory, allowed]) => ({
  name: `${directory}-imports`,
  severity: "error",
  comment: `src/${directory} may import ${["itself", ...allowed].join(", ")} and nothing else in src`,
  from: { path: `^src/${directory}/` },
  to: { path: "^src/", pathNot: [directory, SHARED, ...allowed].map(target) },
}));

/** These run outside a sidecar, and need neither its adapters nor the command line. */
const STANDALONE = {
  feed: ["core/wal/lsn", "postgres/session/(scram_client|database_of_uri)"],
  migration: [
    "core/lookup",
    "features/feed",
    "platform",
    "postgres/roles/login_check",
    "postgres/session/scram_verifier",
    "postgres/sql/(authentication|migration_state)",
  ],
  pooler: ["core", "config", "platform", "telemetry/log", "tls", "transport/route_client"],
};

const part = (names) => target(`features/[^/]+/(${names})`);
/** Modules outside the core that perform no I/O. */
const PURE_HELPERS = [
  "admin/(refusal|analysis/(pending_settings|takeover_summary|what_if))",
  "config/(automatic_zone|cron|desired_ruleset)",
  "http/health",
  "postgres/(ident_lines|managed_settings)",
  "repository/choose_backup",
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
        target("(core|admin/errors|platform/(errors|format|shell_quote))"),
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

/** The modules that may import child_process. All others use platform/run_program.ts, which awaits a program's end. */
const MAY_SPAWN = [
  "platform/run_program",
  // Fencing and postmaster startup.
  "postgres/(fencing_watchdog/fencing_watchdog|server/(fence|process))",
  // Synchronous calls: the process list for fencing, and the wrapper of restore_command.
  "platform/run_as_user|postgres/server/guarded_fetch",
  // Processes that must outlive their parent.
  "postgres/private_server/launch|node/restart_responder|features/pooler/service/guard",
  // Processes that exchange messages with their parent.
  "platform/root_shell|postgres/clone/base_backup",
  // The daemons of local clusters.
  "local_cluster/(pgbouncer|sidecars)|testing/(pooler|pooler_main|supervisor)",
];

module.exports = {
  forbidden: [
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
      comment: "run programs with src/platform/run_program.ts, or add the module and the reason to MAY_SPAWN",
      from: { path: "^src/", pathNot: MAY_SPAWN.map((modules) => target(`(${modules})`)) },
      to: { path: "^(node:)?child_process$", dependencyTypesNot: ["type-only"] },
    },
    {
      name: "admin-parses-no-arguments",
      severity: "error",
      comment: "src/admin and src/api must not depend on the command-line parser",
      from: { path: "^src/(admin|api)/" },
      to: { path: "node_modules/commander/" },
    },
    {
      name: "sim-imports-core-and-runtime",
      severity: "error",
      comment: "the simulator runs the real core and runtime, and must not import any adapter",
      from: { path: "^test/sim/" },
      to: { path: "^src/", pathNot: ["core", "runtime"].map(target) },
    },
    {
      name: "unlisted-directory",
      severity: "error",
      comment: "a new directory in src needs an entry in MAY_IMPORT",
      from: { path: "^src/[^/]+/", pathNot: Object.keys(MAY_IMPORT).map((directory) => `^src/${directory}/`) },
      to: {},
    },
    {
      name: "src-imports-no-tests",
      severity: "error",
      comment: "src must not depend on tests or benchmarks",
      from: { path: "^src/" },
      to: { path: "^(test|bench)/" },
    },
    {
      name: "no-cycles",
      severity: "error",
      // Includes type imports: exempting them would also exempt every cycle that contains one.
      comment: "files in an import cycle cannot be understood separately",
      from: { path: "^src/" },
      to: { circular: true },
    },
    { name: "resolvable", severity: "error", from: { path: "^(src|test|bench)/" }, to: { couldNotResolve: true } },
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
