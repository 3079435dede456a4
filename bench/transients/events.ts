import { Rng } from "../../test/simulation/world/prng.js";

export interface Event {
  readonly title: string;
  /** The rounds cycle through these. Without any, the fault lasts until all clients write to a new primary. */
  readonly seconds: readonly number[];
  /** False if the event needs a sidecar or a failover. */
  readonly onPlain: boolean;
  readonly overload?: Overload;
}

export interface Overload {
  /** On each saturated host. */
  readonly sessions: (typeof SESSIONS)[number];
  /** `restart` and `kill` saturate the primary, and end its sidecar meanwhile. */
  readonly on: keyof typeof OVERLOADS;
}

export const OVERLOAD_S = 15;
const SESSIONS = [10, 25, 50, 150] as const;
const OVERLOADS = {
  primary: "on the primary",
  restart: "and a planned restart of the leader's sidecar",
  kill: "and a kill of the leader's sidecar",
  standbys: "on each standby",
};

const OVERLOAD_EVENTS = Object.fromEntries(
  SESSIONS.flatMap((sessions) =>
    Object.entries(OVERLOADS).map(([on, text]): [string, Event] => {
      const onPlain = on === "primary" || on === "standbys";
      const overload = { sessions, on: on as Overload["on"] };
      return [
        `busy-${sessions}-${on}`,
        { title: `${sessions} busy sessions ${text}`, seconds: [OVERLOAD_S], onPlain, overload },
      ];
    }),
  ),
) as Record<OverloadName, Event>;

export type OverloadName = `busy-${Overload["sessions"]}-${Overload["on"]}`;

const UP_TO_5 = [5, 1, 2, 5, 3];
/** Longer than Quorate's default failure detection timeout, and shorter than Patroni's. */
const BEYOND_DETECT = [2, 5, 3];
/** The longest random delay before an event, so that it does not always hit the same phase of the timers. */
const PHASE_MS = 500;

const FAULT_EVENTS = {
  outage: { title: "all hosts lose each other, up to 5 s", seconds: UP_TO_5, onPlain: true },
  "standbys-paused": { title: "all standbys pause, up to 5 s", seconds: UP_TO_5, onPlain: true },
  repeated: { title: "three outages, up to 5 s", seconds: UP_TO_5, onPlain: true },
  "standby-down": { title: "outage with one standby down, up to 5 s", seconds: UP_TO_5, onPlain: true },
  "primary-cut": { title: "primary's host cut off, 1 s", seconds: [1], onPlain: true },
  "primary-paused": { title: "primary's host paused, 1 s", seconds: [1], onPlain: true },
  "leader-stall": { title: "leader's sidecar stalls, 3 s", seconds: [3], onPlain: false },
  "follower-stall": { title: "follower's sidecar stalls, 3 s", seconds: [3], onPlain: false },
  "leader-restart": { title: "leader's sidecar killed, restarted after 1 s", seconds: [1], onPlain: false },
  "leader-stall-long": { title: "leader's sidecar stalls, 60 s", seconds: [60], onPlain: false },
  "leader-dead": { title: "leader's sidecar dead, 60 s", seconds: [60], onPlain: false },
  "all-dead": { title: "all sidecars dead, 60 s", seconds: [60], onPlain: false },
  "grpc-blocked": { title: "sidecars' port blocked on all hosts, 60 s", seconds: [60], onPlain: false },
  "primary-cut-long": { title: "primary's host cut off, 2 to 5 s", seconds: BEYOND_DETECT, onPlain: true },
  "primary-paused-long": { title: "primary's host paused, 2 to 5 s", seconds: BEYOND_DETECT, onPlain: true },
  memory: { title: "little memory for file pages on the primary, 30 s", seconds: [30], onPlain: true },
  crash: { title: "host crash", seconds: [], onPlain: false },
  partition: { title: "primary's host cut off, lasting", seconds: [], onPlain: false },
  isolation: { title: "leader cut off from its peers only, lasting", seconds: [], onPlain: false },
  switchover: { title: "switchover", seconds: [], onPlain: false },
} satisfies Record<string, Event>;

export type FaultName = keyof typeof FAULT_EVENTS;
export type EventName = FaultName | OverloadName;
/** The values of `--events`. */
export const EVENTS: Readonly<Record<EventName, Event>> = { ...FAULT_EVENTS, ...OVERLOAD_EVENTS };

/** The event that plain PostgreSQL runs for comparison. */
export function baselineOf(event: EventName): EventName {
  const { overload, onPlain } = EVENTS[event];
  return overload === undefined || onPlain ? event : `busy-${overload.sessions}-primary`;
}

export const EVENT_NAMES = Object.keys(EVENTS) as EventName[];

export interface Step {
  readonly event: EventName;
  readonly round: number;
  /** Null for a lasting fault. */
  readonly seconds: number | null;
  readonly phase_ms: number;
}

/** An event's rounds do not depend on which other events are selected. */
export function planSteps(events: readonly EventName[], rounds: number, seed: number): readonly Step[] {
  return events.flatMap((event) => {
    const rng = new Rng(seed, event);
    const { seconds } = EVENTS[event];
    return Array.from({ length: rounds }, (_, i) => ({
      event,
      round: i + 1,
      seconds: seconds[i % seconds.length] ?? null,
      phase_ms: rng.below(PHASE_MS),
    }));
  });
}
