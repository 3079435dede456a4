/** pg_dump, pg_dumpall and psql carry the definitions of tables and roles. */
import { execFile, spawn } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { MigrationRefused } from "../error.js";

const DISTRIBUTION = "/usr/lib/postgresql";
const NEEDED = ["pg_dump", "pg_dumpall", "psql"] as const;

export interface Login {
  readonly uri: string;
  /** Null: it needs none, or ~/.pgpass has it. */
  readonly password: string | null;
}

/** Every local user can read the arguments of a process, so passwords travel in its environment only. */
export function withoutPassword(uri: string): string {
  const [, base = "", query = ""] = /^([^?]*)\??(.*)$/s.exec(uri) ?? [];
  const kept = query.split("&").filter((pair) => {
    const [name] = new URLSearchParams(pair).keys();
    return name !== undefined && name !== "password" && name !== "sslpassword";
  });
  return base.replace(/^(\w+:\/\/[^:@/]*):[^/]*@/, "$1@") + (kept.length === 0 ? "" : `?${kept.join("&")}`);
}

/**
 * The folder with programs that read the old version and write what the new one understands: those of the new one at best.
 * @param binDirs looked at first.
 */
export async function findPrograms(binDirs: readonly string[], oldest: number, newest: number): Promise<string> {
  const versions = existsSync(DISTRIBUTION) ? readdirSync(DISTRIBUTION) : [];
  const folders = [
    ...binDirs,
    ...versions.map((version) => join(DISTRIBUTION, version, "bin")),
    ...(process.env.PATH ?? "").split(delimiter).filter(Boolean),
  ].filter((folder) => NEEDED.every((name) => existsSync(join(folder, name))));
  let best: { folder: string; major: number } | null = null;
  for (const folder of folders) {
    const { stdout } = await promisify(execFile)(join(folder, "pg_dump"), ["--version"]).catch(() => ({ stdout: "" }));
    const major = Number(/\b(\d+)(\.|devel|beta|rc)/.exec(stdout)?.[1] ?? 0);
    if (major >= oldest && major <= newest && major > (best?.major ?? 0)) best = { folder, major };
  }
  if (best !== null) return best.folder;
  throw new MigrationRefused(
    `pg_dump and psql of Postgres ${newest} are not on this host`,
    `install postgresql-client-${newest}, or run the command on a host of the new cluster`,
  );
}

/** What psql says of one statement that failed. */
export interface SqlError {
  readonly code: string;
  readonly text: string;
}

const ERROR = /^psql:[^:]*:\d+: ERROR: {2}([0-9A-Z]{5}): (.*)$/;
/** Errors are found by their English beginning. Event triggers of an application have done their work on the old side. */
const LOADING = "-c lc_messages=C -c session_replication_role=replica";

interface Dump {
  readonly folder: string;
  readonly program: "pg_dump" | "pg_dumpall";
  readonly args: readonly string[];
  readonly from: Login;
}

/** @throws Error with the first error of the program that failed. */
export async function dump({ folder, program, args, from }: Dump): Promise<string> {
  const child = spawn(join(folder, program), [...args, "--encoding=UTF8", "--dbname", withoutPassword(from.uri)], {
    stdio: ["ignore", "pipe", "pipe"],
    env: environment(from),
  });
  const [text, said, code] = await Promise.all([read(child.stdout), read(child.stderr), ended(child)]);
  if (code === 0) return text;
  throw new Error(`${program}: ${/: error: (.*)/.exec(said)?.[1] ?? `exit code ${code}`}`);
}

/** Runs a script to its end. @returns the statements that failed. */
export async function load(folder: string, script: string, to: Login): Promise<readonly SqlError[]> {
  const args = [
    "-X",
    "-q",
    "-v",
    "VERBOSITY=verbose",
    "-v",
    "ON_ERROR_STOP=0",
    "-f",
    "-",
    "--dbname",
    withoutPassword(to.uri),
  ];
  const child = spawn(join(folder, "psql"), args, { stdio: ["pipe", "ignore", "pipe"], env: environment(to, LOADING) });
  // Psql may end before it has read everything, and says why.
  child.stdin.on("error", () => undefined);
  child.stdin.end(script);
  const [said, code] = await Promise.all([read(child.stderr), ended(child)]);
  const errors = said.split("\n").flatMap((line) => {
    const [, sqlstate, text] = ERROR.exec(line) ?? [];
    return sqlstate === undefined || text === undefined ? [] : [{ code: sqlstate, text }];
  });
  // A failed statement does not change the exit code. Any other code than 0 means that the script did not run to its end.
  if (code !== 0) throw new Error(`psql failed with exit code ${code}: ${said.trim().split("\n").at(-1)}`);
  return errors;
}

function environment({ password }: Login, options = ""): NodeJS.ProcessEnv {
  const { PATH, HOME, LANG } = process.env;
  // The side that follows refuses writes by default.
  const PGOPTIONS = `-c default_transaction_read_only=off -c standard_conforming_strings=on ${options}`;
  const all = { PATH, HOME, LANG, PGOPTIONS, LC_MESSAGES: "C", PGCLIENTENCODING: "UTF8" };
  return password === null ? all : { ...all, PGPASSWORD: password };
}

async function read(stream: NodeJS.ReadableStream): Promise<string> {
  const parts: Buffer[] = [];
  for await (const part of stream) parts.push(Buffer.from(part));
  return Buffer.concat(parts).toString("utf8");
}

function ended(child: ReturnType<typeof spawn>): Promise<number | null> {
  return new Promise((done, fail) => {
    child.once("error", fail);
    child.once("close", (code) => done(code));
  });
}
