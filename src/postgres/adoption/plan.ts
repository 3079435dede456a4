/** Reads out of a Postgres what a configuration of Quorate must carry, so that nothing changes for its clients. */
import pg from "pg";
import { explain, hasCode } from "../../platform/errors.js";
import { findPostmaster, readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { refusalReason, refuseSetting } from "../managed_settings.js";
import { isRaised } from "../server/settings.js";
import { passwordFileOf } from "../session/conninfo.js";
import { nameDatabase } from "../session/database_of_uri.js";
import { DATABASE_REFUSED, SPARE_DATABASE } from "../session/entrance.js";
import { foreignOptions } from "../session/startup_options.js";
import { PLAN_FACTS, PLAN_SETTINGS, type PlanFactsRow, type PlanSettingRow } from "../sql/adoption.js";
import { lookAtFiles } from "./plan_stopped.js";

export interface CarryPlan {
  readonly version: string;
  /** The name that Postgres or its manager had for it, which may be none that a configuration takes. */
  readonly cluster: string;
  /** Where a connection has reached it; null: it was looked at on this host. */
  readonly host: string | null;
  readonly dataDir: string;
  readonly port: number;
  readonly settings: Readonly<Record<string, string>>;
  /** What cannot be carried, each with the reason and the way out. */
  readonly left: readonly { readonly name: string; readonly value: string; readonly why: string }[];
  readonly hba: readonly string[];
  /** The addresses of its standbys. */
  readonly standbys: readonly string[];
  readonly notes: readonly string[];
}

const CONNECT_MS = 5_000;
/** The plan says them elsewhere, or they mean nothing once the sidecar starts Postgres. */
const SAID_ELSEWHERE: ReadonlySet<string> = new Set([
  ...["data_directory", "config_file", "hba_file", "external_pid_file", "port", "cluster_name"],
  "dynamic_shared_memory_type",
]);
/** The sidecar reads Postgres' log, and knows its own prefix. */
const LOG_PREFIX = "the sidecar reads the log by a prefix of its own; programs that analyse it need to know that one";

/** Postgres shows no other value while archive_mode is off, as after a restore. */
const NO_ARCHIVE =
  "it archives nothing now; to begin, write a command for an archive of its own into postgres.settings";

/** A superuser may have a role of its own for every session, with fewer rights. */
const AS_SUPERUSER = `
  select pg_catalog.set_config('role', 'none', false) from pg_catalog.pg_roles where rolname = session_user and rolsuper`;

const TOO_FEW = "followers and the sidecar need more; a cluster has enough without this line";

/** @param target a data directory, or how to connect: a URI, or words such as `host=db1 user=postgres`. */
export async function planFor(target: string): Promise<CarryPlan> {
  if (!isConnection(target) && (await findPostmaster(target)) === null) {
    const { facts, rows, notes } = await lookAtFiles(target);
    const plan = planOf(facts, rows);
    return { ...plan, notes: [...notes, ...plan.notes] };
  }
  const passwordFile = isConnection(target) ? passwordFileOf(target) : null;
  // The library knows the file by this variable alone.
  if (passwordFile !== null) process.env.PGPASSFILE = passwordFile;
  const place = await placeOf(target);
  let client = clientFor(place);
  try {
    await client.connect().catch(async (error: unknown) => {
      if (!hasCode(error, ...DATABASE_REFUSED)) throw error;
      client = clientFor({ ...place, database: SPARE_DATABASE });
      await client.connect();
    });
    await client.query(AS_SUPERUSER);
    const [facts] = (await client.query<PlanFactsRow>(PLAN_FACTS)).rows;
    const { rows } = await client.query<PlanSettingRow>(PLAN_SETTINGS);
    if (facts === undefined) throw new Error("it did not answer");
    return { ...planOf(facts, rows), host: client.host.startsWith("/") ? null : client.host };
  } catch (cause) {
    throw new Error(
      `cannot look at ${isConnection(target) ? `${client.host}:${client.port}` : target}: ${whyNot(cause)}`,
      { cause },
    );
  } finally {
    await client.end().catch(() => undefined);
  }
}

function clientFor(place: pg.ClientConfig): pg.Client {
  const client = new pg.Client({ options: foreignOptions(), ...place, connectionTimeoutMillis: CONNECT_MS });
  if (place.connectionString !== undefined) nameDatabase(client, place.connectionString);
  // The command reports what the query says.
  client.on("error", () => undefined);
  return client;
}

export function planOf(facts: PlanFactsRow, rows: readonly PlanSettingRow[]): CarryPlan {
  const left: CarryPlan["left"][number][] = [];
  const settings: Record<string, string> = {};
  const hasMaps = /^\s*[^\s#]/m.test(facts.ident);
  for (const { name, value } of rows) {
    if (SAID_ELSEWHERE.has(name) || (name === "ident_file" && !hasMaps)) continue;
    const refusal = refuseSetting(name.toLowerCase(), value, 0);
    const why =
      name === "log_line_prefix"
        ? LOG_PREFIX
        : name === "archive_command" && value === "(disabled)"
          ? NO_ARCHIVE
          : isRaised(name, value)
            ? TOO_FEW
            : refusal && refusalReason(refusal);
    if (why === undefined) settings[name.toLowerCase()] = value;
    else left.push({ name, value, why });
  }
  if (facts.logical_slots.length > 0) settings.wal_level = "logical";
  const notes = [
    ...(settings.ident_file === undefined
      ? []
      : [`Copy ${settings.ident_file} to the same path on every host: it says who may log in as whom.`]),
    ...(facts.in_recovery ? ["This is a standby: look at its primary, whose settings count."] : []),
    ...facts.local_users.map(
      (user) => `${user} is connected by the local socket, which only the sidecar has from now on: use TCP.`,
    ),
    ...slotsNote(facts.standby_slots),
    ...facts.idle_slots.map(
      (slot) => `Replication slot ${slot} stays and holds WAL, and no program reads from it now: drop it if none will.`,
    ),
  ];
  // The only local socket is the sidecar's.
  const hba = facts.hba.split("\n").filter((line) => /^\s*host/.test(line));
  const { version, data_directory: dataDir, port, standbys } = facts;
  const cluster = rows.find(({ name }) => name === "cluster_name")?.value ?? "";
  const lines = hba.map((line) => line.trim());
  return { version, cluster, host: null, dataDir, port, settings, left, standbys, notes, hba: lines };
}

/** A follower gets a slot of the sidecar's. Its old one looks like that of a backup, so no program may drop it unasked. */
function slotsNote(slots: readonly string[]): readonly string[] {
  if (slots.length === 0) return [];
  const drops = slots.map((slot) => `pg_drop_replication_slot('${slot}')`).join(", ");
  return [`The slots of its standbys stay and hold WAL. After the adoption, on the leader: select ${drops};`];
}

function whyNot(cause: unknown): string {
  const said = explain(cause);
  // What the library says if Postgres asks for a password and there is none.
  if (/client password must be a string/.test(said))
    return "Postgres asks for a password; name a password file of yours (passfile=FILE, mode 600), or run this as the user of Postgres (sudo -u postgres) and name its data directory";
  if (hasCode(cause, "ECONNREFUSED", "ENOENT"))
    return `${said}: no Postgres listens there; check the host and the port`;
  return `${said}; run this as the user of Postgres (sudo -u postgres), or name a superuser`;
}

export function isConnection(target: string): boolean {
  return /^(postgres(ql)?:\/\/|\w+=)/.test(target);
}

async function placeOf(target: string): Promise<pg.ClientConfig> {
  if (/^postgres(ql)?:\/\//.test(target)) return { connectionString: target };
  if (/^\w+=/.test(target)) return fromWords(target);
  const running = await readPostmasterPid(target);
  if (running?.socketDir == null || running.port === null)
    throw new Error(`the Postgres of ${target} has no local socket: name a connection instead`);
  return { host: running.socketDir, port: running.port, user: "postgres", database: "postgres" };
}

/** https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING-KEYWORD-VALUE */
function fromWords(target: string): pg.ClientConfig {
  const words = new Map([...target.matchAll(/(\w+)=('[^']*'|\S*)/g)].map(([, key = "", value = ""]) => [key, value]));
  const of = (key: string) => words.get(key)?.replace(/^'(.*)'$/, "$1");
  const [host, user, password, port] = [of("host"), of("user"), of("password"), of("port")];
  return {
    user: user ?? "postgres",
    database: of("dbname") ?? "postgres",
    ...(host === undefined ? {} : { host }),
    ...(port === undefined ? {} : { port: Number(port) }),
    ...(password === undefined ? {} : { password }),
  };
}
