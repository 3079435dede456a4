/**
 * A hot standby needs `max_connections` and four related parameters at least as high as they were when its WAL was
 * written: design/server.md#lowering-parameters
 */

import type { ControlData } from "../data_directory/control_data.js";

type Minimums = Readonly<Record<string, number>>;

/** A primary needs no minimum. A parameter that is not configured still keeps its value, instead of the default. */
export function primaryMinimums(control: ControlData, userSettings: Readonly<Record<string, string>> = {}): Minimums {
  const configured = new Set(Object.keys(userSettings).map((name) => name.toLowerCase()));
  return Object.fromEntries(Object.entries(control.primarySettings).filter(([name]) => !configured.has(name)));
}

/**
 * pg_control has the lower values as soon as their record is replayed. After a crash, replay restarts before that
 * record, so the values of the last start still apply. A clean shutdown makes a restartpoint just before the record.
 */
export function minimumsAfterCrash(control: ControlData, lastStart: ReadonlyMap<string, string>): Minimums {
  return Object.fromEntries(
    Object.entries(control.primarySettings).map(([name, value]) => [
      name,
      Math.max(value, Number(lastStart.get(name)) || 0),
    ]),
  );
}

/** The parameters that a primary has raised above those of the running standby, which has therefore paused replay. */
export function insufficientParameters(control: ControlData, running: ReadonlyMap<string, string>): string[] {
  return Object.entries(control.primarySettings).flatMap(([name, needed]) =>
    Number(running.get(name)) < needed ? [name] : [],
  );
}
