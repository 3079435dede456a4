/** Parses the arguments of `--from` and `--cutover`. No error message repeats the URI, which may contain a password. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { invalidConninfo } from "../../../cli/arguments/client_login.js";
import { Failure, type FailureOptions } from "../../../core/failure.js";
import { errorMessage } from "../../../platform/errors.js";
import { readUserText, WHOLE_LINE } from "../../../platform/user_text.js";
import {
  type Conninfo,
  INVALID_CONNINFO,
  QUOTING_HINT,
  splitServers,
  TCP_KEEPALIVES,
} from "../../../postgres/session/conninfo.js";
import { otherLogins, passwordIn } from "../../../postgres/session/pgpass.js";
import { SCRAM_METHODS } from "../../../postgres/session/scram_client.js";
import {
  authMethodsOf,
  PRIMARY_ONLY,
  type Restrictions,
  readParameterFile,
  restrict,
  userParameters,
} from "../../../postgres/session/user_parameters.js";
import { readRootCertificates } from "../../../postgres/session/user_tls.js";
import { type FinalCheckpoint, type Source, sourceShape } from "../schema.js";

/** The sidecars connect, and receive only a `Source`. Any other parameter is refused, unless they meet it anyway. */
const IN_SOURCE = ["host", "port", "dbname", "user", "password", "passfile", "sslmode", "sslrootcert", "require_auth"];
const MET: Restrictions = {
  ...PRIMARY_ONLY,
  ...Object.fromEntries(Object.entries(TCP_KEEPALIVES).map(([key, value]) => [key, [value]])),
  sslmode: sourceShape.shape.sslmode.options,
  sslnegotiation: ["postgres"],
  channel_binding: ["disable", "prefer"],
  gssencmode: ["disable", "prefer"],
  load_balance_hosts: ["disable", "random"],
};
/** They tune the sessions of the user's own clients, and protect nothing. */
const SESSION_VARIABLES = {
  PGOPTIONS: undefined,
  PGAPPNAME: undefined,
  PGCONNECT_TIMEOUT: undefined,
  PGDATABASE: undefined,
};

export async function readSource(text: string, env: NodeJS.ProcessEnv): Promise<Source> {
  try {
    const parameters = userParameters(text, { ...env, ...SESSION_VARIABLES });
    const others = Object.keys(parameters).filter((key) => !IN_SOURCE.includes(key));
    restrict(parameters, { ...Object.fromEntries(others.map((key) => [key, []])), ...MET });
    if (!SCRAM_METHODS.every((method) => authMethodsOf(parameters).includes(method)))
      throw new Failure(
        INVALID_CONNINFO,
        `require_auth (PGREQUIREAUTH) must allow ${SCRAM_METHODS.join(" and ")}, as the sidecars do`,
      );
    // The whole cluster is copied, so the database is unused.
    if (parameters.dbname?.includes("@"))
      throw new Failure(INVALID_CONNINFO, "the database name contains @", { hint: QUOTING_HINT });
    const [servers, user] = [serversOf(parameters), parameters.user || "postgres"];
    const passfile = parameters.passfile || env.PGPASSFILE;
    const given = parameters.password ?? env.PGPASSWORD;
    const password = given || (passfile ? readPassword(passfile, { servers, user }) : null);
    return { servers, user, password, ...tlsOf(parameters) };
  } catch (error) {
    throw invalidConninfo("--from", error);
  }
}

function serversOf(parameters: Conninfo): Source["servers"] {
  const all = splitServers(parameters).map(({ host = "", port = "5432" }) => {
    if (/^[\w.:-]+$/.test(host)) return { host, port: Number(port) };
    throw new Failure(
      INVALID_CONNINFO,
      "expected the host names or IP addresses, as in postgres://USER@HOST:PORT,HOST:PORT",
    );
  });
  return [...new Map(all.map((server) => [`${server.host} ${server.port}`, server])).values()];
}

function tlsOf({ sslmode = "prefer", sslrootcert }: Conninfo): Pick<Source, "sslmode" | "ca"> {
  // As in libpq, `require` verifies the certificate if there is a root certificate.
  const mode = sourceShape.shape.sslmode.parse(sslmode === "require" && sslrootcert ? "verify-ca" : sslmode);
  if ((mode === "verify-ca") !== Boolean(sslrootcert))
    throw new Failure(INVALID_CONNINFO, "sslmode=verify-ca and sslrootcert (PGSSLROOTCERT) require each other");
  return { sslmode: mode, ca: sslrootcert ? readRootCertificates(sslrootcert) : null };
}

function readPassword(path: string, { servers, user }: Pick<Source, "servers" | "user">): string {
  const keys = servers.map(({ host, port }) => ({ host, port: String(port), dbname: "postgres", user }));
  const password = passwordIn(readParameterFile("passfile", path, otherLogins(keys)), keys);
  if (password === null) throw new Failure(INVALID_CONNINFO, `${path} has no line for role ${user} on these servers`);
  return password;
}

/** After a crash, the latest checkpoint can be that of an earlier shutdown, so the state is part of the evidence. */
export async function readFinalCheckpoint(path: string): Promise<FinalCheckpoint> {
  const invalid = (reason: string, options?: FailureOptions) =>
    new CommandFailed(EXIT.usage, "invalid_argument", `invalid --cutover: ${reason}`, options);
  const text = await readUserText(path, WHOLE_LINE).catch((error) => Promise.reject(invalid(errorMessage(error))));
  const field = ({ source: label }: RegExp, pattern: string) => {
    const [first, ...more] = text.matchAll(new RegExp(`^${label}: +(${pattern})\\s*$`, "gm"));
    if (first?.[1] !== undefined && more.length === 0) return first[1];
    throw invalid(`${path} must have one line "${label}"`, { hint: "save the output of LC_ALL=C pg_controldata" });
  };
  const state = field(/Database cluster state/, "[a-z ]*[a-z]");
  if (state !== "shut down")
    throw new CommandFailed(
      EXIT.refused,
      "source_not_stopped",
      `the source's state is "${state}" instead of "shut down"; nothing was changed`,
      {
        hint: "stop the primary with pg_ctl stop -m fast, then run pg_controldata on it. After a crash, start it first",
      },
    );
  return {
    system: field(/Database system identifier/, "\\d+"),
    timeline: Number(field(/Latest checkpoint's TimeLineID/, "\\d+")),
    lsn: field(/Latest checkpoint location/, "[0-9A-F]{1,8}/[0-9A-F]{1,8}"),
  };
}
