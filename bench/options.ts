import { parseArgs } from "node:util";

/** An invalid command line. The exit code is 64. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

export type Flags = Readonly<Record<string, string>>;

/** Parses the options. Each takes a value, and unknown options are rejected. */
export function readFlags(argv: readonly string[], defaults: Flags): Flags {
  const names = Object.keys(defaults);
  const options = Object.fromEntries(names.map((name) => [name, { type: "string" as const }]));
  try {
    const { values } = parseArgs({
      args: [...argv],
      options: { ...options, output: { type: "string", short: "o" } },
      strict: true,
      allowPositionals: false,
    });
    const output = values.output ?? "text";
    if (output !== "text" && output !== "json") throw new Error(`-o ${String(output)}: expected text or json`);
    const given = Object.entries(values).flatMap(([name, value]) => (typeof value === "string" ? [[name, value]] : []));
    return { ...defaults, output, ...Object.fromEntries(given) };
  } catch (error) {
    const known = names.map((name) => `--${name} ${defaults[name] === "" ? "VALUE" : defaults[name]}`).join(" ");
    throw new UsageError(`${(error as Error).message}; valid options: ${known} -o json`);
  }
}

export function flag(flags: Flags, name: string): string {
  return flags[name] ?? "";
}

export function integerFlag(flags: Flags, name: string, minimum: number): number {
  const value = Number(flag(flags, name));
  if (Number.isInteger(value) && value >= minimum) return value;
  throw new UsageError(`--${name} ${flag(flags, name)}: expected an integer of at least ${minimum}`);
}

export function integerListFlag(flags: Flags, name: string): readonly number[] {
  return flag(flags, name)
    .split(",")
    .map((text) => {
      const value = Number(text);
      if (Number.isInteger(value) && value > 0) return value;
      throw new UsageError(`--${name} ${flag(flags, name)}: expected a comma-separated list of positive integers`);
    });
}

/** Parses `1ms` or `1`. An empty value is 0. */
export function millisecondsFlag(flags: Flags, name: string): number {
  const text = flag(flags, name);
  const value = text === "" ? 0 : Number(text.replace(/ms$/, ""));
  if (Number.isFinite(value) && value >= 0) return value;
  throw new UsageError(`--${name} ${text}: expected a duration such as 1ms`);
}

/** Parses a comma-separated subset of `known`. */
export function choicesFlag<T extends string>(flags: Flags, name: string, known: readonly T[]): readonly T[] {
  const given = flag(flags, name).split(",");
  if (given.every((text) => known.some((choice) => choice === text))) return known.filter((c) => given.includes(c));
  throw new UsageError(`invalid value for --${name}: "${flag(flags, name)}". Choose from ${known.join(",")}.`);
}
