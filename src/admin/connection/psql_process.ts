import { execFile, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { type Gate, openGate } from "./scram_proxy.js";

export interface PsqlRun {
  /** The user's psql options. */
  readonly args: readonly string[];
  readonly uri: string;
  /** The stored password. Null if there is none or the user specified a role. */
  readonly password: string | null;
  /** Directories to search for psql after PATH. */
  readonly binDirs: readonly string[];
}

/** Runs psql on this process's terminal. Resolves to its exit code, or to null if psql was not found. */
export type RunPsql = (run: PsqlRun) => Promise<number | null>;

/** The first psql version that supports `require_auth`. */
const REQUIRES_AUTH_FROM = 16;
/** SSL modes in which psql itself must negotiate TLS. */
const ENCRYPTS = /^(require|verify-ca|verify-full)$/;

/** Matches the leader's socket at the start of the host list. */
const SOCKET = /@%2F[^,/]*,/;

/**
 * Authentication with the user's own password, or with channel binding, fails on a socket where PostgreSQL requests no
 * password.
 */
function asksForNetwork({ PGPASSWORD, PGCHANNELBINDING }: NodeJS.ProcessEnv): boolean {
  return PGPASSWORD !== undefined || PGCHANNELBINDING === "require";
}

/** @param environment the user's environment, including PGPASSWORD, PGOPTIONS and so on. */
export function psqlOf(environment: NodeJS.ProcessEnv): RunPsql {
  return async ({ args, uri: given, password, binDirs }) => {
    const uri = asksForNetwork(environment) ? given.replace(SOCKET, "@") : given;
    const folders = [...(environment.PATH ?? "").split(delimiter).filter(Boolean), ...binDirs];
    const program = folders.map((folder) => join(folder, "psql")).find((path) => existsSync(path));
    if (program === undefined) return null;
    const own = environment.PGPASSWORD !== undefined || password === null;
    const login = own ? { uri, variables: {}, gate: null } : await provenLogin(program, uri, password, environment);
    const env = { ...environment, ...login.variables };
    const child = spawn(program, [...args, "--dbname", login.uri], { stdio: "inherit", env });
    // The terminal sends Ctrl-C to both processes. In psql it cancels the query and must not end the session.
    const ignore = () => undefined;
    const handOn = (name: NodeJS.Signals) => child.kill(name);
    process.on("SIGINT", ignore).on("SIGTERM", handOn).on("SIGHUP", handOn);
    try {
      return await new Promise((resolve, reject) => {
        child.once("error", reject);
        child.once("exit", (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
      });
    } finally {
      login.gate?.close();
      process.off("SIGINT", ignore).off("SIGTERM", handOn).off("SIGHUP", handOn);
    }
  };
}

interface Login {
  readonly uri: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly gate: Gate | null;
}

/**
 * Restricts psql to SCRAM, which never reveals the password, because another process could be listening at the address.
 */
async function provenLogin(
  program: string,
  uri: string,
  password: string,
  { PGSSLMODE = "" }: NodeJS.ProcessEnv,
): Promise<Login> {
  const variables = { PGPASSWORD: password, PGREQUIREAUTH: "scram-sha-256,none" };
  if ((await majorOf(program)) >= REQUIRES_AUTH_FROM) return { uri, variables, gate: null };
  // The proxy would hide the server certificate from psql, so let psql prompt for the password instead.
  if (ENCRYPTS.test(PGSSLMODE)) return { uri, variables: {}, gate: null };
  const gate = await openGate(uri);
  return { uri: gate.uri, variables, gate };
}

/** The major version of psql, or 0 if unknown. */
async function majorOf(program: string): Promise<number> {
  const { stdout } = await promisify(execFile)(program, ["--version"]).catch(() => ({ stdout: "" }));
  return Number(/\b(\d+)(\.|devel|beta|rc)/.exec(stdout)?.[1] ?? 0);
}
