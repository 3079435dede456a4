/** What people read about a refused part of the configuration. */
import type { Trouble } from "../../core/messages/postgres_facts.js";
import type { IdentRefusedRow } from "../sql/configuration.js";
import type { Refused } from "./find_refused.js";
import type { Part } from "./parts.js";

const PLACES: Readonly<Record<Part["from"], string>> = {
  settings: "postgres.settings",
  own: "postgresql.conf",
  altered: "ALTER SYSTEM",
};

/** @param accepted the parts in force; without them nothing is in force yet. */
export function troubleOf({ parts, said }: Refused, accepted?: readonly Part[]): Trouble {
  const names = parts.map(({ name }) => name).join(", ");
  const first = parts[0];
  const place = first === undefined ? "the configuration" : PLACES[first.from];
  const still = (accepted ?? []).filter(({ name }) => parts.some((part) => part.name === name));
  const instead =
    accepted === undefined
      ? ""
      : still.length === 0
        ? "; it is left out"
        : `; the last value that worked stays: ${still.map(({ name, text, from }) => (from === "settings" ? `${name} = ${text}` : text)).join(", ")}`;
  return {
    code: "setting_refused",
    text: `Postgres refuses ${names} of ${place}: ${said}${instead}`,
    next: nextOf(first, names),
  };
}

function nextOf(first: Part | undefined, names: string): string {
  switch (first?.from) {
    case "own":
      return `correct ${first.at}, then reload Postgres`;
    case "altered":
      return `mend what it says, or ALTER SYSTEM RESET ${first.name}; from Postgres 17 on, delete its line in postgresql.auto.conf`;
    default:
      return `correct ${names} in the configuration, try it with quorate config check --node, and restart the sidecar`;
  }
}

export function wouldNotStart(said: string): Trouble {
  return {
    code: "would_not_start",
    text: `the Postgres of this node would not start again, with none of its settings: ${said}`,
    next: "mend what it says before Postgres is restarted",
  };
}

export function identTrouble({ line, error }: IdentRefusedRow): Trouble {
  return {
    code: "ident_refused",
    text: `Postgres refuses line ${line} of its ident file: ${error}; from its next start on, no user name map works`,
    next: "correct the line in pg_ident.conf, then reload Postgres",
  };
}
