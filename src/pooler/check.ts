/** What a PgBouncer lacks, so that its clients see no error when the leader changes. */

import { access, constants, readFile } from "node:fs/promises";
import { userInfo } from "node:os";
import { shellWord } from "../core/shell_word.js";
import { Console, type ConsolePlace, type Row } from "./console.js";

export interface Finding {
  /** *Wrong*: clients will see errors. *Better*: some will after a fault, or with some drivers. */
  readonly kind: "wrong" | "better";
  readonly what: string;
  readonly next: string;
}

export interface Checked {
  readonly version: string;
  readonly findings: readonly Finding[];
}

/** @throws if the console cannot be reached. */
export async function checkBouncer(place: ConsolePlace, file: string, holdMs: number): Promise<Checked> {
  const console = await Console.open(place);
  try {
    const [shown] = await console.ask("SHOW VERSION");
    const version = /\d+(\.\d+)+/.exec(String(shown?.version))?.[0] ?? "";
    const config = new Map((await console.ask("SHOW CONFIG")).map(({ key, value }: Row) => [String(key), value]));
    const text = await readFile(String(config.get("conffile") ?? ""), "utf8").catch(() => null);
    return {
      version,
      findings: [
        ...judgeVersion(version),
        ...judgeConfig(config, holdMs),
        ...judgeInclude(text, file),
        ...(await judgeFile(file)),
      ],
    };
  } finally {
    await console.close();
  }
}

/** Of PgBouncer's own change log. */
const SINCE: readonly (readonly [string, string])[] = [
  ["1.21", "named prepared statements fail in transaction mode"],
  ["1.24", "a client in a transaction on a frozen leader waits until TCP gives up"],
];

export function judgeVersion(version: string): readonly Finding[] {
  const lacks = SINCE.filter(([since]) => isBefore(version, since)).map(([, what]) => what);
  if (lacks.length === 0) return [];
  return [
    { kind: "better", what: `PgBouncer ${version}: ${lacks.join("; ")}`, next: "install PgBouncer 1.24 or newer" },
  ];
}

function isBefore(version: string, since: string): boolean {
  const [a, b] = [version, since].map((each) => each.split(".").map(Number));
  const [major = 0, minor = 0] = a ?? [];
  const [sinceMajor = 0, sinceMinor = 0] = b ?? [];
  return major !== sinceMajor ? major < sinceMajor : minor < sinceMinor;
}

/** @param config as SHOW CONFIG has it: times in seconds. */
export function judgeConfig(config: ReadonlyMap<string, unknown>, holdMs: number): readonly Finding[] {
  const seconds = (key: string) => Number(config.get(key));
  const findings: Finding[] = [];
  const wrong = (what: string, next: string) => findings.push({ kind: "wrong", what, next });
  const mode = String(config.get("pool_mode"));
  if (mode !== "transaction" && mode !== "statement")
    wrong(
      `pool_mode is ${mode}: a client keeps its server, and PAUSE waits until it disconnects`,
      "pool_mode = transaction",
    );
  if (seconds("server_login_retry") > 1)
    wrong(
      `server_login_retry is ${seconds("server_login_retry")} s: so long clients wait after a login that failed`,
      "server_login_retry = 0.1",
    );
  const wait = seconds("query_wait_timeout");
  const holdS = holdMs / 1000;
  if (wait !== 0 && wait < holdS)
    wrong(
      `query_wait_timeout is ${wait} s: clients get errors before the ${holdS} s of --hold are over`,
      `query_wait_timeout = ${holdS}`,
    );
  if (seconds("server_connect_timeout") > 5)
    findings.push({
      kind: "better",
      what: `server_connect_timeout is ${seconds("server_connect_timeout")} s: so long a try to reach a dead host lasts`,
      next: "server_connect_timeout = 3",
    });
  return [...findings, ...judgeServerCheck(config)];
}

/**
 * The agent hears of a crash some milliseconds late, and of a frozen leader after seconds. Only a PgBouncer that tries a connection
 * before it hands it out keeps the clients waiting that begin meanwhile.
 */
function judgeServerCheck(config: ReadonlyMap<string, unknown>): readonly Finding[] {
  const harm =
    "a client that begins a transaction right after the leader has died gets a dead connection, and an error";
  const delayS = Number(config.get("server_check_delay"));
  const findings: Finding[] = [];
  if (delayS !== 0)
    findings.push({
      kind: "better",
      what: `server_check_delay is ${delayS} s: ${harm}`,
      next: "server_check_delay = 0",
    });
  if ((config.get("server_check_query") ?? "") === "")
    findings.push({
      kind: "better",
      what: `server_check_query is empty: ${harm}`,
      next: "server_check_query = select 1",
    });
  return findings;
}

/** @param text of PgBouncer's configuration; null if this user may not read it. */
export function judgeInclude(text: string | null, file: string): readonly Finding[] {
  if (text === null || text.split("\n").some((line) => /^\s*%include\s/.test(line) && line.trim().endsWith(file)))
    return [];
  return [
    {
      kind: "wrong",
      what: `its configuration does not include ${file}, so it never hears of another leader`,
      next: `%include ${file}, as a line below [databases]`,
    },
  ];
}

/** Debian's folder belongs to root, so the agent cannot make the file, and PgBouncer does not start without it. */
async function judgeFile(file: string): Promise<readonly Finding[]> {
  const writable = await access(file, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (writable) return [];
  return [
    {
      kind: "wrong",
      what: `${file} is missing, or this user may not write it`,
      next: `as root: install -o ${userInfo().username} -m 640 /dev/null ${shellWord(file)}`,
    },
  ];
}
