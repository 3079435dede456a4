import * as z from "zod";
import {
  duration,
  hostName,
  locale,
  logLevel,
  nonEmpty,
  not,
  portNumber,
  settingValue,
  size,
  walSegment,
  whole,
  yesOrNo,
} from "./value_types.js";

/*
 * The schema of quorate.yaml checks each value by itself. Every key is optional here: cross_checks.ts asks for the required
 * keys and compares values, so that one missing key does not hide other mistakes. Each message names the problem and, after
 * the semicolon, what to do.
 */

/** A node that is to lead last has the lowest. One that never leads has `lead: false`. */
const PRIORITY_MAX = 1000;

const callback = nonEmpty("a command", "write the path of a program, with its arguments").optional();

const role = (what: string) =>
  z.strictObject(
    {
      user: z
        .string({ error: not("a role name", "write a text") })
        .regex(/^(?!pg_)[a-z_][a-z0-9_]{0,62}$/, {
          error: not("a role name", "use lower-case letters, digits and _, at most 63, not beginning with pg_"),
        })
        .optional(),
      password_file: nonEmpty("a path", "name a file that holds the password alone").optional(),
    },
    { error: not(`the ${what} role`, "write { user: NAME, password_file: PATH }") },
  );

/** The bounds of BASE_BACKUP, https://www.postgresql.org/docs/current/protocol-replication.html */
const RATE = { min: 32, max: 2 ** 20, of: "a rate per second", word: "unlimited", perSecond: true } as const;
/** With less, a follower that merely restarts could find its WAL gone, and would have to clone. */
const KEPT_WAL = { min: 256 * 1024, max: 2 ** 31, of: "the WAL that is kept for a node" } as const;

/** A quarter of it is one file, which has to hold the reason of a failed start. */
const KEPT_LOG = { min: 1024, max: 2 ** 30, of: "the log of Postgres that is kept" } as const;

const atOnce = whole("a number of clones", 1, 8);

/** Lines pasted out of a pg_hba.conf: one text, with comments and empty lines. */
function hbaLines(value: unknown): unknown {
  if (typeof value !== "string") return value;
  return value.split(/\r?\n/).filter((line) => !/^\s*(#|$)/.test(line));
}

const postgres = z.strictObject(
  {
    port: portNumber.optional(),
    bin_dir: nonEmpty("a path", "name the folder that holds `postgres` and `initdb`").optional(),
    data_dir: nonEmpty("a path", "name the folder that holds PG_VERSION, or will hold it").optional(),
    wal_segment_size: walSegment.optional(),
    locale: locale.optional(),
    settings: z
      .record(z.string(), settingValue, {
        error: not("a map of settings", "write NAME: VALUE lines below it, or remove it"),
      })
      .optional(),
    hba: z
      .preprocess(
        hbaLines,
        z.array(
          z
            .string({ error: not("a line of pg_hba.conf", "write a text") })
            .regex(/^\s*(local|host|hostssl|hostnossl|hostgssenc|hostnogssenc)\s+[^\r\n]+$/, {
              error: not("a line of pg_hba.conf", "write it like `host all all 10.0.0.0/8 scram-sha-256`"),
            }),
          { error: not("a list of pg_hba.conf lines", "write each line as `- host ...`") },
        ),
      )
      .optional(),
    superuser: role("superuser").optional(),
    replication: role("replication").optional(),
  },
  { error: not("a block of keys", "write keys like `port: 5432` below it, or remove it") },
);

const tls = z.strictObject(
  {
    ca: nonEmpty("a path", "name the file with the certificate of the authority").optional(),
    cert: nonEmpty("a path", "name the file with the node's certificate").optional(),
    key: nonEmpty("a path", "name the file with the private key of that certificate").optional(),
  },
  { error: not("a block of keys", "write { ca: PATH, cert: PATH, key: PATH }, or remove it") },
);

/** Keys at the top of the file hold for all nodes; the same key inside a node wins. */
const perNode = {
  data_dir: nonEmpty("a path", "name the folder for this node's data").optional(),
  port: portNumber.optional(),
  postgres: postgres.optional(),
  http: z
    .strictObject(
      { host: hostName.optional(), port: portNumber.optional() },
      { error: not("a block of keys", "write { port: 8008 }, or remove it") },
    )
    .optional(),
  tls: tls.optional(),
  rejoin: z
    .strictObject(
      { max_rate: size(RATE).optional(), at_once: atOnce.optional(), keep_wal: size(KEPT_WAL).optional() },
      { error: not("a block of keys", "write { max_rate: 100MB }, or remove it") },
    )
    .optional(),
  callbacks: z
    .strictObject(
      { on_role_change: callback, on_start: callback, on_stop: callback },
      { error: not("a block of keys", "write { on_role_change: COMMAND }, or remove it") },
    )
    .optional(),
  timings: z
    .strictObject(
      { detect: duration.optional() },
      { error: not("a block of keys", "write { detect: 1500ms }, or remove it") },
    )
    .optional(),
  log: z
    .strictObject(
      {
        level: logLevel.optional(),
        postgres: size(KEPT_LOG).optional(),
      },
      { error: not("a block of keys", "write { level: info }, or remove it") },
    )
    .optional(),
};

const node = z.strictObject(
  {
    ...perNode,
    host: hostName.optional(),
    observer: yesOrNo("observer").optional(),
    lead: yesOrNo("lead").optional(),
    witness: yesOrNo("witness").optional(),
    priority: whole("a priority", 1, PRIORITY_MAX).optional(),
    labels: z
      .record(z.string(), z.string({ error: not("a text", 'write a label as a text, in quotes: "1"') }), {
        error: not("a map of labels", "write it like { zone: a }"),
      })
      .optional(),
  },
  { error: not("a node", "write it like { host: 10.0.0.1 }") },
);

/** `n1: 10.0.0.1`, and `n1: [fe80::1]`, which is a list for YAML. */
function hostAlone(value: unknown): unknown {
  return (typeof value === "string" && value !== "") || Array.isArray(value) ? { host: value } : value;
}

export const CLUSTER_NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;

export const fileSchema = z.strictObject(
  {
    ...perNode,
    cluster: z
      .string({ error: not("a cluster name", "write a text") })
      .regex(CLUSTER_NAME, {
        error: not("a cluster name", "begin with a letter or a digit, then use those, `_`, `.` and `-`, at most 63"),
      })
      .optional(),
    nodes: z
      .record(z.string(), z.preprocess(hostAlone, node), {
        error: not("a map of nodes", "write it like { n1: { host: 10.0.0.1 }, ... }"),
      })
      .optional(),
    // policy.ts checks it: a policy is a word or a map, each with messages of its own.
    policy: z.unknown().optional(),
    insecure: yesOrNo("insecure").optional(),
    founded: yesOrNo("founded").optional(),
  },
  { error: not("a configuration", "write a map that begins with `cluster: NAME`") },
);

export type FileConfig = z.output<typeof fileSchema>;
export type FileNode = z.output<typeof node>;

const keys = (shape: object): readonly string[] => Object.keys(shape);

/** The keys that are known inside each block, for "did you mean". */
export const KNOWN_KEYS: Readonly<Record<string, readonly string[]>> = {
  "": keys(fileSchema.shape),
  node: keys(node.shape),
  postgres: keys(postgres.shape),
  "postgres.superuser": ["user", "password_file"],
  "postgres.replication": ["user", "password_file"],
  http: ["host", "port"],
  tls: ["ca", "cert", "key"],
  rejoin: ["max_rate", "at_once", "keep_wal"],
  callbacks: ["on_role_change", "on_start", "on_stop"],
  timings: ["detect"],
  log: ["level", "postgres"],
};
