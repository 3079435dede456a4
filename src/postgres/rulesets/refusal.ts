/** Finds out what of a user keeps the sidecar's own statements from being carried out, and what helps. */
import { basename } from "node:path";
import { lookUp } from "../../core/look_up.js";
import { explain, hasCode } from "../../platform/errors.js";
import type { SqlRunner } from "../session/runner.js";

export interface Refusal {
  readonly reason: string;
  readonly nextStep: string;
}

/** What Postgres tells of an error beside its message. */
interface Told {
  /** The source file that raised it, without a folder. */
  readonly file?: string | undefined;
  /** The functions that were running. */
  readonly where?: string | undefined;
}

/** The settings by which a library lets the sidecars' statements pass. */
const LETS_PASS: Readonly<Record<string, string>> = { credcheck: "credcheck.encrypted_password_allowed: on" };

const LOCKED = "55P03";

/**
 * The event triggers that fire in a session of the sidecar, and are named in $1. An ordinary one does not fire there:
 * `session_replication_role` is `replica`.
 */
const TRIGGERS_NAMED = `
  select quote_ident(evtname) as name, evtenabled = 'A' as always from pg_event_trigger
   where evtenabled in ('A', 'R') and position(evtfoid::regprocedure::text in $1) > 0
   order by name`;

type TriggerRow = { name: string; always: boolean };

const LIBRARIES = "select current_setting('shared_preload_libraries') as names";

/** @param session may be over: then the error alone is told. */
export async function refusalOf(session: SqlRunner, error: unknown): Promise<Refusal> {
  const { file, where } = (error instanceof Error ? error : {}) as Told;
  const said = explain(error);
  // Only errors of Postgres itself have a severity.
  if (!(error instanceof Error && "severity" in error))
    return {
      reason: `the first statements of a leader got no answer: ${said}`,
      nextStep: "see the log of its Postgres",
    };
  const named = where === undefined ? [] : await rowsOf<TriggerRow>(session, TRIGGERS_NAMED, [where]);
  const [trigger] = named;
  if (trigger !== undefined) {
    const { name, always } = trigger;
    return {
      reason: `its event trigger ${name} refuses the first statements of a leader: ${said}`,
      nextStep: always
        ? `run ALTER EVENT TRIGGER ${name} ENABLE: without ALWAYS it still fires for users, and not for the sidecar`
        : `run ALTER EVENT TRIGGER ${name} DISABLE`,
    };
  }
  if (hasCode(error, LOCKED))
    return {
      reason: `a lock holds up the first statements of a leader: ${said}`,
      nextStep: "end the transaction that holds it, as pg_locks shows, and ask again",
    };
  const loaded = (await rowsOf<{ names: string }>(session, LIBRARIES)).flatMap(({ names }) => librariesIn(names));
  const library = loaded.find((name) => `${name}.c` === file);
  if (library === undefined)
    return {
      reason: `it refuses the first statements of a leader: ${said}`,
      nextStep: `mend what it says: a superuser must be able to make roles, a schema and tables${loaded.length === 0 ? "" : ` (it loads ${loaded.join(", ")})`}`,
    };
  const setting = lookUp(LETS_PASS, library);
  return {
    reason: `its library ${library} refuses the first statements of a leader: ${said}`,
    nextStep:
      setting === undefined
        ? `let ${library} pass them by its settings in postgres.settings, or load it no more`
        : `write ${setting} into postgres.settings of every node, and restart the sidecars`,
  };
}

/** The names in `shared_preload_libraries`, without folders and endings. */
function librariesIn(setting: string): readonly string[] {
  const paths = setting.split(",").map((path) => path.trim().replace(/^"(.*)"$/, "$1"));
  return paths.filter((path) => path !== "").map((path) => basename(path, ".so"));
}

async function rowsOf<Row extends Record<string, unknown>>(
  session: SqlRunner,
  text: string,
  values: readonly unknown[] = [],
): Promise<Row[]> {
  return session.query<Row>(text, values).catch(() => []);
}
