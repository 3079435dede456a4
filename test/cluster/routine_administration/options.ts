import { parseArgs } from "node:util";
import type { Scenario } from "./scenario.js";

export interface YearOptions {
  readonly seed: number;
  /** Each year uses the next seed. */
  readonly years: number;
  readonly scenarios: readonly Scenario[];
  readonly list: boolean;
}

const SEEDS = 1_000_000;

/** @throws an error that names the invalid option. */
export function readOptions(
  args: readonly string[],
  all: readonly Scenario[],
  quick: ReadonlySet<string>,
): YearOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string" },
      years: { type: "string", default: "1" },
      only: { type: "string" },
      quick: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
    },
  });
  const seed = values.seed === undefined ? Date.now() % SEEDS : Number(values.seed);
  if (!Number.isSafeInteger(seed) || seed < 0) throw new Error(`--seed ${values.seed} is not a non-negative integer`);
  const years = Number(values.years);
  if (!Number.isSafeInteger(years) || years < 1) throw new Error(`--years ${values.years} is not a positive integer`);
  const selected = values.only?.split(",").filter(Boolean) ?? (values.quick ? [...quick] : null);
  const unknown = selected?.filter((name) => all.every((scenario) => scenario.name !== name)) ?? [];
  if (unknown.length > 0) throw new Error(`unknown scenario ${unknown.join(", ")}; --list prints all scenarios`);
  return {
    seed,
    years,
    scenarios: selected === null ? all : all.filter(({ name }) => selected.includes(name)),
    list: values.list,
  };
}
