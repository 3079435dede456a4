import { Gauge, type Registry } from "prom-client";

/** Adds the ages of the background checks, which are read on each scrape. */
export function registerCheckAges(
  registry: Registry,
  ages: () => readonly { readonly name: string; readonly ageMs: number }[],
): void {
  new Gauge({
    name: "quorate_check_age_seconds",
    help: "Seconds since the last success of a background check, excluding time in which it did not apply to this node",
    labelNames: ["check"],
    registers: [registry],
    collect() {
      this.reset();
      for (const { name, ageMs } of ages()) this.set({ check: name }, Math.round(ageMs / 1000));
    },
  });
}
