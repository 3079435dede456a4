import * as z from "zod";
import { DETECT_MAX_MS, DETECT_MIN_MS } from "./derive.js";
import { readHost } from "./hosts.js";
import { kilobytesText, parseDuration, parseKilobytes, readBoolean, readWhole } from "./units.js";

/*
 * The schema of quorate.yaml checks each value by itself. Every key is optional here: cross_checks.ts asks for the required
 * keys and compares values, so that one missing key does not hide other mistakes. Each message names the problem and, after
 * the semicolon, what to do.
 */

/** The written value, cut to one line. Never called for a password. */
function shown(value: unknown): string {
  if (value === null || value === undefined) return "nothing";
  const text = typeof value === "bigint" ? String(value) : JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}

const not = (what: string, todo: string) => (issue: { readonly input?: unknown }) =>
  `${shown(issue.input)} is not ${what}; ${todo}`;

/** A value that `read` takes, else one problem. `valid` is asked about what was read. */
function readable<T>(
  read: (value: unknown) => T | undefined,
  error: Refusal,
  valid: (value: T) => boolean = () => true,
) {
  return z.unknown().transform((value, context): T => {
    const taken = read(value);
    if (taken !== undefined && valid(taken)) return taken;
    context.issues.push({ code: "custom", message: error({ input: value }), input: value });
    return z.NEVER;
  });
}

type Refusal = ReturnType<typeof not>;

const whole = (what: string, min: number, max: number) =>
  readable(readWhole, not(what, `write a whole number from ${min} to ${max}`), (n) => n >= min && n <= max);

const portNumber = whole("a port", 1, 65535);

/** A node that is to lead last has the lowest. One that never leads has `lead: false`. */
const PRIORITY_MAX = 1000;

const yesOrNo = (key: string) => readable(readBoolean, not("true or false", `write \`${key}: true\` or remove it`));

const nonEmpty = (what: string, todo: string) =>
  z.string({ error: not(what, todo) }).min(1, { error: not(what, todo) });

const callback = nonEmpty("a command", "write the path of a program, with its arguments").optional();

const hostName = z.unknown().transform((value, context): string => {
  const read = readHost(value);
  if ("host" in read) return read.host;
  context.issues.push({ code: "custom", message: not("a host", read.todo)({ input: value }), input: value });
  return z.NEVER;
});

const settingValue = z.union([z.string(), z.number(), z.boolean()], {
  error: not("a value of a Postgres setting", "write a text, a number or a boolean"),
});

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

const duration = z.unknown().transform((value, context) => {
  const ms = typeof value === "string" ? parseDuration(value) : undefined;
  const refuse = (message: string) => {
    context.issues.push({ code: "custom", message, input: value });
    return z.NEVER;
  };
  const bare = readWhole(value);
  if (bare !== undefined) return refuse(`${bare} has no unit; write ${bare}${bare < DETECT_MIN_MS ? "s" : "ms"}`);
  if (ms === undefined) return refuse(`${shown(value)} is not a duration; write it like 1500ms or 2s`);
  if (ms < DETECT_MIN_MS)
    return refuse(`${String(value)} would take every hiccup for a failure; use ${DETECT_MIN_MS}ms or more`);
  if (ms > DETECT_MAX_MS)
    return refuse(`${String(value)} is too long to be of use; use ${DETECT_MAX_MS / 1000}s or less`);
  return ms;
});

interface Size {
  readonly min: number;
  readonly max: number;
  readonly of: string;
  readonly word?: string;
  readonly perSecond?: true;
}

const size = (bounds: Size) =>
  z.unknown().transform((value, context) => {
    const refuse = (message: string) => {
      context.issues.push({ code: "custom", message, input: value });
      return z.NEVER;
    };
    const { min, max, of, word, perSecond } = bounds;
    if (word !== undefined && typeof value === "string" && value.trim().toLowerCase() === word) return null;
    const or = word === undefined ? "" : `, or ${word}`;
    if (readWhole(value) !== undefined) return refuse(`${String(value)} has no unit; write ${value}MB${or}`);
    const text = typeof value === "string" ? value : "";
    const kb = parseKilobytes(perSecond ? text.replace(/\/s\s*$/, "") : text);
    if (kb === undefined) return refuse(`${shown(value)} is not a size; write it like 100MB${or}`);
    if (kb < min || kb > max)
      return refuse(
        `${String(value)} is out of bounds for ${of}; use ${kilobytesText(min)} to ${kilobytesText(max)}${or}`,
      );
    return kb;
  });

/** The bounds of BASE_BACKUP, https://www.postgresql.org/docs/current/protocol-replication.html */
const RATE = { min: 32, max: 2 ** 20, of: "a rate per second", word: "unlimited", perSecond: true } as const;
/** With less, a follower that merely restarts could find its WAL gone, and would have to clone. */
const KEPT_WAL = { min: 256 * 1024, max: 2 ** 31, of: "the WAL that is kept for a node" } as const;

/** A quarter of it is one file, which has to hold the reason of a failed start. */
const KEPT_LOG = { min: 1024, max: 2 ** 30, of: "the log of Postgres that is kept" } as const;

const LOCALE_FORM = "write it like C.UTF-8 or de_DE.UTF-8 (`locale -a` lists those of a host)";

const WAL_SEGMENT = { min: 1024, max: 2 ** 20, of: "a WAL segment" } as const;
const walSegment = size(WAL_SEGMENT).refine((kb) => kb === null || Number.isInteger(Math.log2(kb)), {
  error: "a WAL segment has 1, 2, 4, 8 MB and so on; write 4MB or 16MB",
});

/** A new cluster stores UTF-8, and initdb refuses a locale of another encoding. */
const locale = z.string({ error: not("a locale", LOCALE_FORM) }).regex(/^(C|[A-Za-z][\w@-]*\.(UTF-8|utf-?8)(@\w+)?)$/, {
  error: not("a locale with UTF-8", LOCALE_FORM),
});

const atOnce = whole("a number of clones", 1, 8);

const LEVELS = ["trace", "debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof LEVELS)[number];

/** `WARNING` and `Info` are levels of other programs' files. */
function readLevel(value: unknown): LogLevel | undefined {
  const word = typeof value === "string" ? value.trim().toLowerCase() : "";
  return LEVELS.find((level) => level === (word === "warning" ? "warn" : word));
}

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
        level: readable(readLevel, not("a log level", `use one of ${LEVELS.join(", ")}`)).optional(),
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
