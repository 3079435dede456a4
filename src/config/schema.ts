import * as z from "zod";
import { automatic, kubernetes } from "./automation_schema.js";
import { BACKUP_KEYS, backup, masking, restoreFrom } from "./backup_schema.js";
import { key } from "./key.js";
import { identLines, pastedLines, socketDirs } from "./local_access_schema.js";
import { regions } from "./regions_schema.js";
import {
  booleanKey,
  booleanOrAuto,
  duration,
  hostName,
  integerInRange,
  invalidValue,
  locale,
  logLevel,
  nonEmpty,
  portNumber,
  settingValue,
  size,
  suspendLimit,
  walSegment,
  withForm,
} from "./value_types.js";

/**
 * The schema of quorate.yaml, which validates each value in isolation. Every key is optional here, so that one missing
 * key does not hide other errors; cross_checks.ts checks required keys and compares values. Each message has the form
 * "error; hint".
 */

/** Priorities start at 1. A node that must never become leader uses `lead: false` instead. */
const PRIORITY_MAX = 1000;

const callback = nonEmpty("a command", "specify the path of an executable and its arguments");

const role = (what: string, user: string) =>
  z.strictObject(
    {
      user: key(
        z.string({ error: invalidValue("a role name", "use a string") }).regex(/^(?!pg_)[a-z_][a-z0-9_]{0,62}$/, {
          error: invalidValue(
            "a valid role name",
            "use at most 63 lower-case letters, digits and _, not beginning with pg_",
          ),
        }),
        "Name of the role: lower-case letters, digits and `_`, at most 63 characters, not beginning with `pg_`.",
        { value: user },
      ),
      password_file: key(
        nonEmpty("a path", "specify a file that contains only the password"),
        `File with mode 0600 (or 0640 if root owns it) that contains only the password. \`QUORATE_${what.toUpperCase()}_PASSWORD\` takes precedence. Without either, the password is generated at bootstrap.`,
      ),
    },
    { error: invalidValue(`a valid ${what} role definition`, "use { user: NAME, password_file: PATH }") },
  );

/** The limits of MAX_RATE in BASE_BACKUP: https://www.postgresql.org/docs/current/protocol-replication.html */
const RATE = { min: 32, max: 2 ** 20, of: "the clone rate per second", word: "unlimited", perSecond: true } as const;
const PREWARM_RATE = {
  min: 1024,
  max: 2 ** 20,
  of: "the prewarm rate per second",
  word: "disabled",
  perSecond: true,
} as const;
/** With less, a follower could lose the WAL it needs during a simple restart and would have to be cloned. */
const WAL_RETENTION = { min: 256 * 1024, max: 2 ** 31, of: "WAL retention" } as const;

/** Each log file gets a quarter of this and must be large enough to hold the reason for a failed start. */
const LOG_RETENTION = { min: 1024, max: 2 ** 30, of: "PostgreSQL log retention" } as const;

export const HBA_LINE = /^\s*(local|host|hostssl|hostnossl|hostgssenc|hostnogssenc)\s[^\r\n]+$/;

const concurrentClones = integerInRange("a number of clones", 1, 8);

const postgres = z.strictObject(
  {
    port: key(portNumber, "TCP port of PostgreSQL.", { value: 5432 }),
    bin_dir: key(
      nonEmpty("a path", "specify the directory that contains `postgres` and `initdb`"),
      "Directory with the PostgreSQL binaries. Without it, a new cluster uses the first PostgreSQL in `PATH`, or else the newest one of the distribution. Existing data always runs with binaries of its own major version.",
      { text: "detected" },
    ),
    upgrade_bin_dir: key(
      nonEmpty("a path", "specify the directory that contains `pg_upgrade`"),
      "Directory with the binaries of the major version for `quorate upgrade`. It takes the place of `bin_dir` once the data has that version. Needed only if `bin_dir` is set, or if that version is not detected.",
      { text: "detected" },
    ),
    data_dir: key(
      nonEmpty("a path", "specify the directory that contains or will contain PG_VERSION"),
      "PostgreSQL data directory (`PGDATA`), for an existing server that is adopted in place. Clones are created next to it, so the sidecar's user needs write access to the parent directory.",
      { text: "`pgdata` in `data_dir`" },
    ),
    wal_segment_size: key(
      walSegment,
      "WAL segment size, a power of two. Used only at bootstrap. A promotion copies and syncs one segment, so a smaller size can shorten a failover on a slow disk, but the WAL archive gets more files.",
      { value: "16MB" },
    ),
    locale: key(
      locale,
      "Locale (collation and character classification): `C` or a UTF-8 locale such as `de_DE.UTF-8`. Used only at bootstrap, which waits until every host has this locale. With the default, PostgreSQL 15 to 17 fall back to `C` if `C.UTF-8` cannot be confirmed on every host.",
      { text: "`C.UTF-8`" },
    ),
    settings: key(
      z.record(z.string(), settingValue, {
        error: invalidValue("a map of parameters", "add NAME: VALUE lines below this key, or remove it"),
      }),
      "PostgreSQL parameters, as in `postgresql.conf`. Parameters that Quorate manages, such as `synchronous_standby_names` and `port`, are rejected. A node's parameters are merged with those at the top level.",
    ),
    hba: key(
      withForm(
        { kind: "hba" },
        z.preprocess(
          pastedLines,
          z.array(
            z.string({ error: invalidValue("a pg_hba.conf line", "use a string") }).regex(HBA_LINE, {
              error: invalidValue("a valid pg_hba.conf line", "use the form `host all all 10.0.0.0/8 scram-sha-256`"),
            }),
            { error: invalidValue("a list of pg_hba.conf lines", "write each line as `- host ...`") },
          ),
        ),
      ),
      "Client authentication rules: lines of `pg_hba.conf`, as a list or as one multi-line string. They replace the default rule.",
      { text: "`host all all all scram-sha-256`" },
    ),
    ident: key(
      identLines,
      "User name maps: lines of `pg_ident.conf`, as a list or as one multi-line string. They replace the file that `ident_file` names. The first use needs a restart of PostgreSQL.",
    ),
    socket_dirs: key(
      socketDirs,
      "Directories with a Unix socket for local clients, such as `/var/run/postgresql`. The `local` lines of `postgres.hba` apply; by default, clients need a password. Only PostgreSQL's OS user and root can log in as the superuser, without one. A change needs a restart of PostgreSQL.",
      { text: "none" },
    ),
    commit_guard: key(
      booleanOrAuto,
      "Loads the commit guard, which keeps a cancelled or terminated commit waiting for its quorum. Without a module that passes its test, no cluster is bootstrapped, adopted or upgraded, and an existing node runs degraded. `auto` means `true`. A change needs a restart of PostgreSQL.",
      { text: "`true`" },
    ),
    allow_cluster_wide: key(
      z.array(
        z.string({ error: invalidValue("a parameter name", "use a string") }).regex(/^[a-z_][a-z0-9_.]*$/, {
          error: invalidValue("a parameter name", "use a lower-case name such as shared_preload_libraries"),
        }),
        { error: invalidValue("a list of parameter names", "use the form [shared_preload_libraries]") },
      ),
      "Parameters that `quorate config set` may change although they run programs, load libraries or choose files that PostgreSQL writes, such as `shared_preload_libraries`. The file's value applies while the cluster-wide settings have none.",
      { text: "none" },
    ),
    analyze_after_promotion: key(
      booleanKey("analyze_after_promotion"),
      "Runs a throttled `ANALYZE` of all databases on a new primary. This restores the dead row counts that autovacuum needs, which PostgreSQL does not replicate.",
      { value: true },
    ),
    prewarm_rate: key(
      size(PREWARM_RATE),
      "Maximum rate per second at which a standby that may lead reads the primary's hot pages from its own disk into the kernel's cache. A read counts as at least 32 kB, so the default allows about 1,000 IOPS.",
      { value: "32MB" },
    ),
    superuser: key(role("superuser", "postgres"), "The PostgreSQL superuser."),
    replication: key(role("replication", "quorate_replication"), "The role for streaming replication and cloning."),
  },
  { error: invalidValue("a map", "add keys such as `port: 5432` below this key, or remove it") },
);

const tls = z.strictObject(
  {
    ca: key(nonEmpty("a path", "specify the CA certificate file"), "Certificate of the certificate authority."),
    cert: key(nonEmpty("a path", "specify the node's certificate file"), "Certificate of the node."),
    key: key(
      nonEmpty("a path", "specify the private key file of the node's certificate"),
      "Private key for `tls.cert`.",
    ),
  },
  { error: invalidValue("a map", "use { ca: PATH, cert: PATH, key: PATH }, or remove this key") },
);

/** At the top level these keys apply to all nodes. The same key inside a node takes precedence. */
const perNode = {
  data_dir: key(
    nonEmpty("a path", "specify the directory for this node's data"),
    "Directory of the node, with the PostgreSQL data in `pgdata/` and the sidecar's state in `state/`. It must not be, or lie inside, the data directory of another PostgreSQL server.",
    { text: "`/var/lib/quorate/CLUSTER/NODE`" },
  ),
  port: key(portNumber, "TCP port for gRPC between the sidecars and for `quorate` commands.", { value: 7432 }),
  postgres: key(postgres, "The local PostgreSQL server."),
  http: key(
    z.strictObject(
      {
        host: key(hostName, "Listen address, such as `127.0.0.1`.", {
          text: "all addresses; the node's `host` if that is loopback",
        }),
        port: key(
          portNumber,
          "TCP port. Nodes that share an address each need their own port; with only the default they serve no HTTP.",
          { value: 8008 },
        ),
        https: key(
          z.enum(["disabled", "optional", "required"], {
            error: invalidValue("an HTTPS mode", "use disabled, optional or required"),
          }),
          "Whether the port serves HTTPS. `optional` also serves plain HTTP. With `required`, plain HTTP returns only the status codes of `/health`, `/liveness` and `/readiness`.",
          { value: "disabled" },
        ),
        cert: key(
          nonEmpty("a path", "specify the certificate file for HTTPS"),
          "Certificate for HTTPS in PEM format, followed by any intermediate certificates. It is reloaded when it changes.",
          { text: "`tls.cert`" },
        ),
        key: key(
          nonEmpty("a path", "specify the private key file of http.cert"),
          "Private key for `http.cert`, without a passphrase. PostgreSQL's OS user must be able to read both files.",
        ),
      },
      { error: invalidValue("a map", "use { port: 8008 }, or remove this key") },
    ),
    "The HTTP server for health checks, the REST API, metrics and the web page.",
  ),
  tls: key(
    tls,
    "Mutual TLS between the sidecars and for `quorate` commands. Set all three files, for all nodes or for none.",
  ),
  rejoin: key(
    z.strictObject(
      {
        max_rate: key(size(RATE), "Maximum transfer rate of one clone, per second.", { value: "100MB" }),
        at_once: key(
          concurrentClones,
          "Maximum number of clones that a leader serves concurrently. Further clones wait.",
          {
            value: 2,
          },
        ),
        keep_wal: key(
          size(WAL_RETENTION),
          "Maximum amount of WAL that each node retains for nodes that are down or being cloned. A data node retains less if its disk lacks the space. Only the disk limits the WAL for other slots and the archive.",
          { value: "4GB" },
        ),
        truncate: key(
          booleanKey("truncate"),
          "Whether a former primary discards its unacknowledged WAL when that is provably safe, instead of being rewound or cloned.",
          { value: true },
        ),
      },
      { error: invalidValue("a map", "use { max_rate: 100MB }, or remove this key") },
    ),
    "How nodes rejoin: WAL truncation, and limits for cloning and for WAL retention.",
  ),
  callbacks: key(
    z.strictObject(
      {
        on_role_change: key(
          callback,
          "Command that runs a few seconds after the sidecar starts, and whenever the node starts or stops accepting writes.",
        ),
        on_start: key(callback, "Command that runs when PostgreSQL has started as a primary or a standby."),
        on_stop: key(callback, "Command that runs when PostgreSQL has stopped."),
      },
      { error: invalidValue("a map", "use { on_role_change: COMMAND }, or remove this key") },
    ),
    "Commands that are called as in Patroni, with three arguments: the event, the role (`primary` or `replica`) and the cluster name. They run asynchronously as the sidecar's user, are terminated after 30 s, and are not retried.",
  ),
  timings: key(
    z.strictObject(
      {
        detect: key(
          duration,
          "Failure detection timeout: how long a node may be unreachable before the others suspect it. Must be the same on all nodes. The lease and the other timeouts are derived from it; `quorate config check --details` prints them. Below `1000ms` leases are disabled, so an isolated primary can serve stale reads.",
          { value: "1500ms" },
        ),
        suspend_limit: key(
          suspendLimit,
          "How long a primary without a lease stays suspended, with its sessions open, before it is fenced. Followers wait as long for a leader whose sidecar alone is silent. Use the same value on all nodes. `0s` fences at once.",
          { text: "4 × `detect`" },
        ),
      },
      { error: invalidValue("a map", "use { detect: 1500ms }, or remove this key") },
    ),
    "Timeouts.",
  ),
  log: key(
    z.strictObject(
      {
        level: key(logLevel, "Minimum level of the sidecar's log messages.", { value: "info" }),
        postgres: key(
          size(LOG_RETENTION),
          "Disk space for the PostgreSQL server log on each node, including rotated files.",
          { value: "64MB" },
        ),
      },
      { error: invalidValue("a map", "use { level: info }, or remove this key") },
    ),
    "Logging.",
  ),
};

const node = z.strictObject(
  {
    ...perNode,
    host: key(
      hostName,
      "Host name or IP address at which other nodes and clients reach this node. A sidecar needs DNS when it starts; running sidecars tolerate a DNS outage.",
      "required",
    ),
    observer: key(
      booleanKey("observer"),
      "Makes the node an asynchronous read replica that never becomes leader and does not count toward the quorum. Set it in the file on every host: a leader admits the observers in its own file, at most five.",
      { value: false },
    ),
    lead: key(
      booleanKey("lead"),
      "Whether the node may become leader. With `false` it still counts toward the quorum.",
      {
        value: true,
      },
    ),
    witness: key(
      booleanKey("witness"),
      "Makes the node a witness, which stores recent WAL but no data. It votes and counts toward the quorum, and never becomes leader.",
      { value: false },
    ),
    priority: key(
      integerInRange("a valid priority", 1, PRIORITY_MAX),
      "Failover priority. Among nodes with the same WAL, the one with the highest priority is elected.",
      { value: 1 },
    ),
    labels: key(
      z.record(
        z.string(),
        withForm(
          { kind: "label" },
          z.string({ error: invalidValue("a string", 'put the label value in quotes, for example "1"') }),
        ),
        {
          error: invalidValue("a map of labels", "use the form { zone: a }"),
        },
      ),
      "Location of the node, such as `{ zone: a, rack: r7 }`. Durability policies select nodes by label, and so does the health check `/replica?tag_zone=a`.",
    ),
  },
  { error: invalidValue("a node definition", "use the form { host: 10.0.0.1 }") },
);

/** Expands the short forms `n1: 10.0.0.1` and `n1: [fe80::1]`, which YAML parses as a list. */
function expandHostShorthand(value: unknown): unknown {
  return (typeof value === "string" && value !== "") || Array.isArray(value) ? { host: value } : value;
}

export const CLUSTER_NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;

export const fileSchema = z.strictObject(
  {
    ...perNode,
    cluster: key(
      withForm(
        { kind: "name" },
        z.string({ error: invalidValue("a cluster name", "use a string") }).regex(CLUSTER_NAME, {
          error: invalidValue(
            "a valid cluster name",
            "use at most 63 letters, digits, `_`, `.` and `-`, beginning with a letter or digit",
          ),
        }),
      ),
      "Name of the cluster: a letter or digit, then letters, digits, `_`, `.` and `-`, at most 63 characters. It is part of the default `data_dir`, so editing it does not rename an existing cluster.",
      "required",
    ),
    nodes: key(
      z.record(z.string(), withForm({ kind: "node" }, z.preprocess(expandHostShorthand, node)), {
        error: invalidValue("a map of nodes", "use the form { n1: { host: 10.0.0.1 }, ... }"),
      }),
      "The nodes by name: 1 to 25, and at least three for automatic failover. A name is a letter, then letters, digits, `-`, `_` and `.`, at most 40 characters. Names must differ in more than case, `-`, `_` and `.`.",
      "required",
    ),
    // Validated in policy.ts, because a policy can be a string or a map, each with its own error messages.
    policy: key(
      withForm({ kind: "policy" }, z.unknown()),
      "Durability policy: which nodes must have flushed a commit before it is acknowledged, such as `majority`, `{ at_least: 2 }` or `{ zones: 2 }`. The file sets it at bootstrap. After that, change it, `labels`, `lead` and `priority` with `quorate policy set`.",
      "required",
    ),
    regions: key(
      regions,
      "The home region of a cluster in several regions. Every member needs the label `region`. Apply changes with `quorate policy set`.",
    ),
    insecure: key(
      booleanKey("insecure"),
      "Allows sidecars to communicate without TLS, on a trusted network. Not needed if all hosts are loopback addresses.",
      { value: false },
    ),
    single_node: key(
      booleanKey("single_node"),
      "Confirms that `nodes` has only one member, which tolerates no failure. Required for such a file, and not allowed in any other.",
      { value: false },
    ),
    founded: key(
      booleanKey("founded"),
      "Declares that the cluster has been bootstrapped, so that a node without data waits for a leader to clone from. Each host also records this by itself; the key extends that to reinstalled hosts. An explicit `false` allows a bootstrap on hosts that have data under another cluster name.",
      { text: "not set" },
    ),
    adopt: key(
      booleanKey("adopt"),
      "Makes empty nodes wait for `quorate adopt --from`, instead of bootstrapping an empty cluster. It has no effect once the cluster exists.",
      { value: false },
    ),
    backup: key(
      backup,
      "WAL archiving and scheduled base backups. It sets `archive_command`, and `archive_timeout` to 60 s by default. Adding it, or changing the tool or the stanza, restarts PostgreSQL.",
    ),
    restore_from: key(
      restoreFrom,
      "Another cluster's repository, from which `quorate restore` makes a copy. It is only read.",
    ),
    masking: key(
      masking,
      "SQL files for each `DATABASE` or `ROLE@DATABASE`. They run in this order on each copy that `restore_from` or `quorate open-snapshot` makes, before it accepts connections. A change needs a reload.",
    ),
    automatic: key(automatic, "Changes that the sidecars apply without a command. Set them on every host."),
    kubernetes: key(kubernetes, "Objects in the pod's namespace. The Helm chart sets this section."),
  },
  { error: invalidValue("a valid configuration", "the file must be a map that begins with `cluster: NAME`") },
);

export type FileConfig = z.output<typeof fileSchema>;
export type FileNode = z.output<typeof node>;

const keys = (shape: object): readonly string[] => Object.keys(shape);

/** The valid keys of each block, for "did you mean" suggestions. */
export const KNOWN_KEYS: Readonly<Record<string, readonly string[]>> = {
  "": keys(fileSchema.shape),
  node: keys(node.shape),
  postgres: keys(postgres.shape),
  "postgres.superuser": ["user", "password_file"],
  "postgres.replication": ["user", "password_file"],
  http: ["host", "port", "https", "cert", "key"],
  tls: ["ca", "cert", "key"],
  rejoin: ["max_rate", "at_once", "keep_wal", "truncate"],
  callbacks: ["on_role_change", "on_start", "on_stop"],
  timings: ["detect", "suspend_limit"],
  log: ["level", "postgres"],
  automatic: keys(automatic.shape),
  regions: keys(regions.shape),
  kubernetes: keys(kubernetes.shape),
  ...BACKUP_KEYS,
};
