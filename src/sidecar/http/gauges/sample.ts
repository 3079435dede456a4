/** One series of a gauge. A null value is unknown, and is not exported. */
export type Sample = readonly [
  name: string,
  help: string,
  value: number | null,
  labels?: Readonly<Record<string, string>>,
];

export function flag(condition: boolean): number {
  return condition ? 1 : 0;
}

export function seconds(ms: number | null): number | null {
  return ms === null ? null : ms / 1000;
}
