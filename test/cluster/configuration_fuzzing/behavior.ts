import { type ConnectTarget, connect, disconnect } from "../../../src/local_cluster/client.js";
import { checkSetting, isRaised } from "../../../src/postgres/managed_settings.js";
import type { Part } from "./part.js";

const CONNECT_MS = 20_000;

/** The server behavior that the application observes: values by setting name or probe query. */
export type Behavior = ReadonlyMap<string, string>;

/** The results of these queries depend on how the database was created. */
const PROBE_QUERIES = [
  "select lower('MÜLLER')",
  "select 'MÜLLER' ilike 'müller'",
  "select initcap('élan')",
  "select 'a' < 'B'",
  "select to_tsvector('simple', 'MÜLLER')",
  "select date '2026-02-01'::text",
  "select upper('straße')",
];

export async function probeBehavior(address: ConnectTarget): Promise<Behavior> {
  const client = await connect(address, CONNECT_MS);
  try {
    const settings = await client.query<{ name: string; setting: string }>("select name, setting from pg_settings");
    const behavior = new Map(settings.rows.map(({ name, setting }) => [name, setting]));
    for (const query of PROBE_QUERIES) {
      const { rows } = await client
        .query<[unknown]>({ text: query, rowMode: "array" })
        .catch((error: Error) => ({ rows: [[error.message]] }));
      behavior.set(query, String(rows[0]?.[0]));
    }
    return behavior;
  } finally {
    disconnect(client);
  }
}

/**
 * Lists the probe queries and explicitly chosen settings that differ from standalone PostgreSQL. Settings that Quorate
 * manages are excluded, because its configuration rejects them with a reason.
 * @param statusOutput the output of `quorate status`.
 */
export function differences(
  baseline: Behavior,
  actual: Behavior,
  parts: readonly Part[],
  statusOutput: string,
): readonly string[] {
  const chosen = parts.flatMap((part) => [...Object.keys(part.server ?? {}), ...(part.setting ?? [])]);
  return [...PROBE_QUERIES, ...new Set(chosen)].flatMap((name) => {
    const [before, after] = [baseline.get(name), actual.get(name)];
    if (before === undefined || before === after || statusOutput.includes(name)) return [];
    // PostgreSQL shows this for any archive_command while archiving is off.
    if (before === "(disabled)") return [];
    // The sidecar cannot read syslog.
    if (name === "log_destination" && after === `${before},stderr`) return [];
    if (checkSetting(name.toLowerCase(), before, 0) !== undefined || isRaised(name, before)) return [];
    return [`${name} is ${after ?? "unknown"}, but ${before} without Quorate`];
  });
}
