import type { Rng } from "../../../simulation/world/prng.js";
import type { Part } from "../part.js";

/** The initdb options of the server to adopt. */
const INITDB: readonly (readonly string[])[] = [
  ["-E", "LATIN1", "--locale=C"],
  ["-E", "SQL_ASCII", "--locale=C"],
  ["-E", "EUC_JP", "--locale=C"],
  ["--locale-provider=icu", "--icu-locale=de"],
  ["--wal-segsize=1"],
  ["--wal-segsize=64"],
  ["--allow-group-access"],
  ["--data-checksums"],
  ["--locale=C"],
];

const DATABASES = [
  "template template0 encoding 'LATIN1' locale 'C'",
  "template template0 encoding 'SQL_ASCII' locale 'C'",
  "template template0 locale_provider icu icu_locale 'sv'",
  "template template0 locale 'C'",
  "connection limit 20",
];

export function drawOrigin(rng: Rng, adopted: boolean): readonly Part[] {
  const parts: Part[] = [];
  if (adopted) {
    parts.push({ description: "an existing server is adopted", adopted: [] });
    if (rng.below(2) === 0) {
      const options = rng.pick(INITDB);
      parts.push({
        description: `an existing server is adopted, created by initdb ${options.join(" ")}`,
        adopted: options,
      });
    }
    if (rng.below(3) === 0)
      parts.push({ description: "the existing configuration is outside the data directory", etc: true });
    if (rng.below(3) === 0)
      parts.push({
        description: "the existing primary has switched WAL segments and run a checkpoint",
        streaming: ["select pg_switch_wal()", "select pg_logical_emit_message(true, '', 'quiet')", "checkpoint"],
      });
  }
  if (rng.below(4) === 0) {
    const options = rng.pick(DATABASES);
    parts.push({ description: `create database with ${options}`, database: options });
  }
  return parts;
}
