import { execFile, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { type Gate, openGate } from "./scram_proxy.js";

export interface PsqlRun {
  /** Options of psql from its user. */
  readonly args: readonly string[];
  readonly uri: string;
  /** One that Quorate knows. Null: there is none, or the user has named the role. */
  readonly password: string | null;
  /** Where to look for psql beside the PATH. */
  readonly binDirs: readonly string[];
}

/** Runs psql in the terminal of this process. Resolves to its exit code, or to null if there is no such program. */
export type RunPsql = (run: PsqlRun) => Promise<number | null>;

/** From this version on psql can be told which proof of a password it may give. */
const REQUIRES_AUTH_FROM = 16;
/** With these psql itself has to encrypt. */
const ENCRYPTS = /^(require|verify-ca|verify-full)$/;

/** The socket of the leader, before the addresses of the nodes. */
const SOCKET = /@%2F[^,/]*,/;

/** A login with a password of the user's own, or bound to the encryption, fails where Postgres asks for none. */
function asksForNetwork({ PGPASSWORD, PGCHANNELBINDING }: NodeJS.ProcessEnv): boolean {
  return PGPASSWORD !== undefined || PGCHANNELBINDING === "require";
}

/** @param environment the user's own, with PGPASSWORD, PGOPTIONS and the like. */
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
    // The terminal sends Ctrl-C to both processes. In psql it ends a query, and not the session.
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

/** Psql proves that it knows the password, and never tells it: another program may answer at the address. */
async function provenLogin(
  program: string,
  uri: string,
  password: string,
  { PGSSLMODE = "" }: NodeJS.ProcessEnv,
): Promise<Login> {
  const variables = { PGPASSWORD: password, PGREQUIREAUTH: "scram-sha-256,none" };
  if ((await majorOf(program)) >= REQUIRES_AUTH_FROM) return { uri, variables, gate: null };
  // It asks its user for the password: the gate would stand between it and the certificate.
  if (ENCRYPTS.test(PGSSLMODE)) return { uri, variables: {}, gate: null };
  const gate = await openGate(uri);
  return { uri: gate.uri, variables, gate };
}

/** 0: it does not say. */
async function majorOf(program: string): Promise<number> {
  const { stdout } = await promisify(execFile)(program, ["--version"]).catch(() => ({ stdout: "" }));
  return Number(/\b(\d+)(\.|devel|beta|rc)/.exec(stdout)?.[1] ?? 0);
}
