/**
 * Completes a user's connection string from the service file and the environment, as libpq does, and refuses what
 * `connectAsUser` cannot honor. docs/reference/connection-strings.md
 */

import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { errorParts } from "../../platform/errors.js";
import { decodeUserText, type Ignored, otherSections } from "../../platform/user_text.js";
import {
  type Conninfo,
  INVALID_CONNINFO,
  isConninfo,
  isKeyword,
  type Keyword,
  parseConninfo,
  QUOTING_HINT,
  splitServers,
  without,
} from "./conninfo.js";
import { AUTH_METHODS, type AuthMethod } from "./scram_client.js";

/**
 * PGPASSWORD and PGPASSFILE are read at each login instead. PGCLIENTENCODING describes the user's terminal.
 * https://www.postgresql.org/docs/current/libpq-envars.html
 */
export const VARIABLES: Conninfo = {
  host: "PGHOST",
  hostaddr: "PGHOSTADDR",
  port: "PGPORT",
  dbname: "PGDATABASE",
  user: "PGUSER",
  options: "PGOPTIONS",
  application_name: "PGAPPNAME",
  connect_timeout: "PGCONNECT_TIMEOUT",
  target_session_attrs: "PGTARGETSESSIONATTRS",
  load_balance_hosts: "PGLOADBALANCEHOSTS",
  min_protocol_version: "PGMINPROTOCOLVERSION",
  require_auth: "PGREQUIREAUTH",
  channel_binding: "PGCHANNELBINDING",
  requirepeer: "PGREQUIREPEER",
  gssencmode: "PGGSSENCMODE",
  sslmode: "PGSSLMODE",
  sslnegotiation: "PGSSLNEGOTIATION",
  sslsni: "PGSSLSNI",
  sslrootcert: "PGSSLROOTCERT",
  sslcrl: "PGSSLCRL",
  sslcrldir: "PGSSLCRLDIR",
  sslcert: "PGSSLCERT",
  sslkey: "PGSSLKEY",
  sslcertmode: "PGSSLCERTMODE",
  ssl_min_protocol_version: "PGSSLMINPROTOCOLVERSION",
  ssl_max_protocol_version: "PGSSLMAXPROTOCOLVERSION",
};

export const homeOf = (env: NodeJS.ProcessEnv): string => env.HOME || homedir();

export const requiresTls = ({ sslmode = "" }: Conninfo): boolean => /^(require|verify-)/.test(sslmode);

/** @throws Failure `invalid_conninfo` */
export function userParameters(text: string, env: NodeJS.ProcessEnv): Conninfo {
  if (!isConninfo(text))
    throw new Failure(INVALID_CONNINFO, "invalid connection string", {
      hint: "write it as postgresql://USER@HOST:5432/DATABASE",
    });
  const written = parseConninfo(text, "lenient");
  const service = written.service ?? env.PGSERVICE;
  const given = without({ ...(service ? readService(service, env) : {}), ...written }, "service");
  const inherited = Object.entries(VARIABLES).flatMap(([key, name]) =>
    lookUp(env, name) && !Object.hasOwn(given, key) ? [[key, lookUp(env, name)]] : [],
  );
  const merged: Conninfo = { ...given, ...Object.fromEntries(inherited) };
  const sslmode = merged.sslmode ?? impliedSslMode(written, merged, env);
  const parameters = sslmode === undefined ? merged : { ...merged, sslmode };
  validate(parameters);
  return parameters;
}

function impliedSslMode(written: Conninfo, merged: Conninfo, env: NodeJS.ProcessEnv): string | undefined {
  if (merged.sslrootcert === "system") return "verify-full";
  // libpq would fall back to an unencrypted connection, which these URIs have never allowed in Quorate.
  const namesTls = written.sslrootcert || written.sslcert || written.sslkey || written.sslnegotiation === "direct";
  return namesTls || env.PGREQUIRESSL?.startsWith("1") ? "require" : undefined;
}

/** https://www.postgresql.org/docs/current/libpq-pgservice.html */
function readService(service: string, env: NodeJS.ProcessEnv): Conninfo {
  const own = env.PGSERVICEFILE || join(homeOf(env), ".pg_service.conf");
  const shared = join(env.PGSYSCONFDIR || "/etc/postgresql-common", "pg_service.conf");
  for (const path of [own, shared].filter((each) => each === env.PGSERVICEFILE || existsSync(each))) {
    const ignored = otherSections((name) => name === service);
    const lines = readParameterFile("the service file", path, ignored)
      .split("\n")
      .map((line) => line.trim());
    const start = lines.findIndex((line) => line.startsWith(`[${service}]`));
    if (start === -1) continue;
    const parameters: { [K in Keyword]?: string } = {};
    for (const [i, line] of [...lines.entries()].slice(start + 1)) {
      if (line.startsWith("[")) break;
      if (line === "" || line.startsWith("#")) continue;
      const [name = "", ...value] = line.split("=");
      if (value.length === 0 || !isKeyword(name) || name === "service")
        throw new Failure(INVALID_CONNINFO, `syntax error in service file ${path}, line ${i + 1}`, {
          hint: "write it as KEYWORD=VALUE",
        });
      parameters[name] ??= value.join("=");
    }
    return parameters;
  }
  throw new Failure(INVALID_CONNINFO, `could not find the service in ${own} or ${shared}`, {
    hint: "check service or PGSERVICE",
  });
}

/** @throws Failure `invalid_conninfo`, which cannot be mistaken for a network error. */
export function readParameterFile(what: string, path: string, ignored: Ignored): string {
  try {
    return decodeUserText(readFileSync(path), { ignored, path });
  } catch (error) {
    const { reason, hint } = errorParts(error);
    throw new Failure(INVALID_CONNINFO, `could not read ${what}: ${reason}`, { hint });
  }
}

const TLS_VERSIONS = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];

/** The values that are honored, or met anyway. The parameters that are not listed take any text. */
const SUPPORTED: Restrictions = {
  sslmode: ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"],
  sslnegotiation: ["postgres", "direct"],
  sslcertmode: ["disable", "allow"],
  ssl_min_protocol_version: TLS_VERSIONS,
  ssl_max_protocol_version: TLS_VERSIONS,
  channel_binding: ["disable", "prefer", "require"],
  gssencmode: ["disable", "prefer"],
  target_session_attrs: ["any", "read-write", "read-only", "primary", "standby", "prefer-standby"],
  load_balance_hosts: ["disable", "random"],
  client_encoding: ["UTF8", "utf8", "UTF-8", "utf-8", "auto"],
  replication: ["database", "0", "off", "false", "no"],
  min_protocol_version: ["3.0"],
  sslkeylogfile: [],
  scram_client_key: [],
  scram_server_key: [],
  oauth_issuer: [],
  oauth_client_id: [],
  oauth_client_secret: [],
  oauth_scope: [],
  oauth_ca_file: [],
};
const INTEGERS: readonly Keyword[] = [
  ...(["connect_timeout", "tcp_user_timeout"] as const),
  ...(["keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count"] as const),
];

/** For a command that always connects to the primary. */
export const PRIMARY_ONLY: Restrictions = { target_session_attrs: ["any", "read-write", "primary", "prefer-standby"] };

/** The accepted values of some parameters. An empty list refuses the parameter. */
export type Restrictions = { readonly [K in Keyword]?: readonly string[] };

/** @throws Failure `invalid_conninfo` */
export function restrict(parameters: Conninfo, restrictions: Restrictions): void {
  for (const [key, values] of Object.entries(restrictions) as [Keyword, readonly string[]][]) {
    const value = parameters[key];
    if (value === undefined || values.includes(value) || (value === "" && key !== "sslmode")) continue;
    throw values.length === 0
      ? new Failure(INVALID_CONNINFO, `connection parameter ${describe(key)} is not supported`, { hint: "remove it" })
      : new Failure(INVALID_CONNINFO, `unsupported value of connection parameter ${describe(key)}`, {
          hint: `use ${values.join(", ")}`,
        });
  }
}

/** The value may come from the environment. */
function describe(key: Keyword): string {
  return VARIABLES[key] === undefined ? key : `${key} (${VARIABLES[key]})`;
}

function validate(parameters: Conninfo): void {
  restrict(parameters, SUPPORTED);
  authMethodsOf(parameters);
  const invalid = (key: Keyword, hint: string) =>
    new Failure(INVALID_CONNINFO, `invalid value of connection parameter ${describe(key)}`, { hint });
  for (const key of INTEGERS)
    if (!/^\s*[+-]?\d+\s*$/.test(parameters[key] || "0")) throw invalid(key, "use an integer");
  for (const { host = "", hostaddr, port = "5432" } of splitServers(parameters)) {
    if (host.startsWith("/")) restrict(parameters, { requirepeer: [] });
    else if (/[@\s/=]/.test(host)) throw invalid("host", QUOTING_HINT);
    if (hostaddr !== undefined && isIP(hostaddr) === 0) throw invalid("hostaddr", "use an IP address");
    if (!/^\s*\d+\s*$/.test(port) || Number(port) < 1 || Number(port) > 65_535)
      throw invalid("port", `use a number from 1 to 65535, ${QUOTING_HINT}`);
  }
  if (parameters.sslrootcert === "system" && parameters.sslmode !== "verify-full")
    throw invalid("sslmode", "use verify-full with sslrootcert=system");
  if (parameters.sslnegotiation === "direct" && !requiresTls(parameters))
    throw invalid("sslmode", "use require, verify-ca or verify-full with sslnegotiation=direct");
}

const LIBPQ_AUTH_METHODS: readonly string[] = [...AUTH_METHODS, "gss", "sspi", "oauth"];

/** The methods that `require_auth` allows. @throws Failure `invalid_conninfo` */
export function authMethodsOf({ require_auth: list }: Conninfo): readonly AuthMethod[] {
  if (!list) return AUTH_METHODS;
  const [items, isNegated] = [list.split(","), list.startsWith("!")];
  const names = items.map((item) => (isNegated ? item.replace(/^!/, "") : item));
  const isValid =
    names.every((name) => LIBPQ_AUTH_METHODS.includes(name)) &&
    items.every((item) => item.startsWith("!") === isNegated);
  const methods = AUTH_METHODS.filter((method) => names.includes(method) !== isNegated);
  if (isValid && methods.length > 0) return methods;
  throw new Failure(INVALID_CONNINFO, `unsupported value of connection parameter ${describe("require_auth")}`, {
    hint: `list some of ${AUTH_METHODS.join(", ")}, either all with a leading ! or all without`,
  });
}
