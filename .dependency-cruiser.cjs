/**
 * Who may import whom (docs: "Who may import whom" in the design).
 * Every folder of src lists what it may see of src; anything else is an error,
 * so that a new folder needs a line here before it can be used.
 */
const MAY_IMPORT = {
  core: [],
  runtime: ["core"],
  postgres: ["core", "runtime/ports", "platform", "no_debugger"],
  // The operating system: processes, users, files, systemd.
  platform: [],
  // Certificates: who holds them, reading, making. What both the configuration and the transport need.
  tls: ["platform"],
  transport: ["core", "runtime/ports", "tls"],
  store: ["core", "runtime/ports"],
  telemetry: ["core", "runtime/ports"],
  config: ["core", "platform/shell_word", "postgres/managed_settings", "tls"],
  // Pure: data in, SVG out. What the page of a sidecar and a report draw alike.
  drawing: ["core"],
  http: ["core", "drawing", "telemetry", "api/status_snapshot"],
  // The public JSON schemas, and the status snapshot that fills them.
  api: ["core", "runtime/(enough|failover_estimate|vote_shown)"],
  // Administrative operations: what the commands decide and do. It parses no arguments.
  admin: ["api", "core", "config", "platform", "telemetry", "tls", "transport/((admin|order)_)?client"],
  // Parses arguments and prints.
  cli: [
    "admin",
    "api",
    "core",
    "config",
    "drawing",
    "feed/(api|login|running_feed)",
    "migration/api",
    "platform",
    "telemetry",
    "tls",
    "transport/((admin|order|change)_)?client",
  ],
  // Online migration between two clusters: a client of both. It needs no sidecar.
  migration: [
    "core/look_up",
    "feed/(login|sessions)",
    "postgres/roles/login_check",
    "postgres/session/scram_verifier",
    "postgres/sql/(authentication|move_notes)",
  ],
  // The agent beside a PgBouncer.
  pooler: ["core", "config", "platform", "telemetry/log", "tls", "transport/route_client"],
  // The port of a node that keeps the end of the log, and no Postgres.
  witness: [
    "core",
    "runtime/ports",
    "postgres/data_directory",
    "platform",
    "postgres/replication/(connection|slots)",
    "postgres/rulesets/wal_message",
    "postgres/server/timeouts",
    "postgres/session",
    "postgres/wal_stream",
    "postgres/watch/room_left",
  ],
  // The composition root of one node: it alone names all adapters.
  sidecar: [
    "api/status_snapshot(_parts)?",
    "core",
    "runtime",
    "config",
    "http",
    "no_debugger",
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
    "platform/look_as",
    "config",
    "core/ruleset/(read_)?policy",
    "core/status/cluster_state",
    "transport/(admin_)?client",
    "api/schemas",
  ],
  // `quorate/feed`: a client of Postgres. It needs no sidecar and no configuration.
  feed: ["core/log/lsn", "postgres/session/(scram_client|database_of_uri)"],
  // `quorate/testing`: the clusters of the demo, for the tests of applications.
  testing: [
    "local_cluster",
    "no_debugger",
    "pooler/agent",
    "config/(units|load)",
    "core/(messages/operators|ruleset/policy)",
    "platform/os_user",
    "postgres/programs/binaries",
    "transport/order_client",
  ],
};

/** A module of a folder may be one file or a folder of its own: runtime/ports.ts or runtime/ports/. */
const target = (module) => `^src/${module}(/|[.]ts$)`;

/** Rooms of the core, the ground first. A room may import rooms below it; rooms on one floor do not know one another. */
const CORE_FLOORS = [
  ["assert", "limits", "bigint_json", "same_items", "snake_case", "look_up", "lease_bounds", "nearest_word"],
  ["timings"],
  ["log"],
  ["ruleset"],
  ["quorum"],
  ["messages"],
  ["state"],
  ["view"],
  ["proposal", "term"],
  ["orders"],
  ["acceptor", "detector", "coordinator", "leader", "keeper"],
  ["sidecar_restart"],
  ["status"],
  ["invariants", "observe_pace"],
  ["step", "next_tick"],
];

/** Rooms of the local Postgres, the ground first. The same holds for them. */
const POSTGRES_FLOORS = [
  ["data_directory", "managed_settings", "sql"],
  ["programs", "session"],
  ["server"],
  ["fuse", "replication", "rulesets", "trial"],
  ["clone", "roles", "wal_stream"],
  ["local_options"],
  ["watch"],
  ["adoption", "operations"],
  ["leaving", "local_postgres"],
];

const floorRules = (folder, floors) =>
  floors.flatMap((floor, i) =>
    floor.map((room) => ({
      name: `${folder}-${room}`,
      severity: "error",
      comment: `src/${folder}/${room} may import itself and the floors below: ${floors.slice(0, i).flat().join(", ")}`,
      from: { path: target(`${folder}/${room}`) },
      to: {
        path: `^src/${folder}/`,
        pathNot: [room, ...floors.slice(0, i).flat()].map((r) => target(`${folder}/${r}`)),
      },
    })),
  );

/** Helpers without state, which every directory but the core may import. */
const SHARED = "platform/(errors|format|polling)";

const folderRules = Object.entries(MAY_IMPORT).map(([folder, allowed]) => ({
  name: `${folder}-imports`,
  severity: "error",
  comment: `src/${folder} may import ${["itself", ...allowed].join(", ")} and nothing else of src`,
  from: { path: `^src/${folder}/` },
  to: { path: "^src/", pathNot: [folder, SHARED, ...allowed].map(target) },
}));

module.exports = {
  forbidden: [
    ...folderRules,
    ...floorRules("core", CORE_FLOORS),
    ...floorRules("postgres", POSTGRES_FLOORS),
    {
      name: "core-is-pure",
      severity: "error",
      comment: "src/core imports nothing from outside: no package and no Node module",
      from: { path: "^src/core/" },
      to: { pathNot: "^src/core/" },
    },
    {
      name: "admin-parses-no-arguments",
      severity: "error",
      comment: "src/admin and src/api do not depend on the command line",
      from: { path: "^src/(admin|api)/" },
      to: { path: "node_modules/commander/" },
    },
    {
      name: "sim-sees-core-and-runtime",
      severity: "error",
      comment: "the simulator is another shell around the same core and loop: no adapter may creep in",
      from: { path: "^test/sim/" },
      to: { path: "^src/", pathNot: ["core", "runtime"].map(target) },
    },
    {
      name: "unlisted-folder",
      severity: "error",
      comment: "a new folder of src needs a line in MAY_IMPORT",
      from: { path: "^src/[^/]+/", pathNot: Object.keys(MAY_IMPORT).map((folder) => `^src/${folder}/`) },
      to: {},
    },
    {
      name: "src-knows-no-tests",
      severity: "error",
      comment: "the program never depends on its tests or benches",
      from: { path: "^src/" },
      to: { path: "^(test|bench)/" },
    },
    {
      name: "no-cycles",
      severity: "error",
      // Types included: a rule that forgives type imports also forgives a cycle that passes one of them.
      comment: "two files that import each other can only be read together",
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
