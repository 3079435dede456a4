/** The components of a sidecar that report problems. Each report replaces the previous one of the same source. */

import type { Interlocks } from "./interlocks.js";

export interface ProblemSourceSpec<Duty extends string = string> {
  /**
   * Makes a restarted sidecar repeat the source's problems until its first report. Some sources report only changes, so
   * the problems also end with the first success of this duty (platform/duty_list.ts), or after this many milliseconds
   * as leader or follower. A source that waits for a failure to last must not report an empty list meanwhile.
   *
   * The names of these sources are stored in checks.json, and must not change.
   */
  readonly inheritedUntil?: Duty | number;
  /** The source reports this fact, which is false only once all the sources that check it have reported so. */
  readonly checks?: keyof Interlocks;
  /** The source can make this fact true, but is not awaited, because it reports nothing while it finds no problem. */
  readonly affirms?: keyof Interlocks;
}

export const PROBLEM_SOURCES = {
  adopt_source: {},
  archive: { inheritedUntil: 300_000 },
  archive_fork: { inheritedUntil: 300_000 },
  archive_supply: {},
  automatic_reload: {},
  backup: { inheritedUntil: 300_000 },
  backup_second: { inheritedUntil: 300_000 },
  backup_tool: { inheritedUntil: "slots_and_archive" },
  bootstrap_record: {},
  callbacks: {},
  capacity: { inheritedUntil: 60_000 },
  certificate_renewal: {},
  certificates: {},
  cluster_settings_store: {},
  commit_guard: { inheritedUntil: "settings" },
  databases: {},
  debian_cluster: {},
  disks: { inheritedUntil: "disks", checks: "isDataSuspect" },
  dns: {},
  durability: {},
  duties: {},
  fallback_role: { inheritedUntil: 60_000 },
  file_edits: {},
  foreign_standby: { inheritedUntil: 60_000 },
  hba: {},
  https: {},
  ident: { inheritedUntil: "settings" },
  kept_data: { checks: "keepsPreviousData" },
  kubernetes: { inheritedUntil: 20_000 },
  kubernetes_claim: {},
  kubernetes_placement: {},
  kubernetes_poolers: {},
  kubernetes_volumes: {},
  local_settings: {},
  locale: {},
  lost_slots: { inheritedUntil: "slots_and_archive" },
  maps: { inheritedUntil: "settings" },
  membership: {},
  memory: { inheritedUntil: 60_000 },
  move: { checks: "isMigrating" },
  names: {},
  observation: {},
  package: {},
  pages: { checks: "isDataSuspect" },
  passwords: {},
  peer_duplicates: {},
  postgres_binaries: {},
  previous_data: {},
  reach: { inheritedUntil: 300_000 },
  replication_password_file: {},
  roles: { inheritedUntil: 60_000 },
  room: {},
  scale_down: {},
  settings: { inheritedUntil: "settings", affirms: "isDataSuspect" },
  slots: { inheritedUntil: "slots_and_archive" },
  slowness: {},
  socket: { inheritedUntil: "host" },
  subscriptions: { inheritedUntil: "slots_and_archive", checks: "isMigrating" },
  superuser_password: {},
  superuser_password_file: {},
  upgrade: {},
  wal_budget: {},
  witness_disk: {},
  witness_room: {},
  wraparound: { inheritedUntil: 60_000 },
} as const satisfies Record<string, ProblemSourceSpec>;

export type ProblemSource = keyof typeof PROBLEM_SOURCES;

export const PROBLEM_SOURCE_NAMES = Object.keys(PROBLEM_SOURCES) as readonly ProblemSource[];

/** The fact that a source checks or affirms. It can report no other. */
export type FactOf<Source extends ProblemSource> = {
  [S in ProblemSource]: (typeof PROBLEM_SOURCES)[S] extends
    | { readonly checks: infer Fact extends keyof Interlocks }
    | { readonly affirms: infer Fact extends keyof Interlocks }
    ? Pick<Interlocks, Fact>
    : never;
}[Source];

/** A fact that no source checks would be false from the start. */
type CheckedFact = Extract<(typeof PROBLEM_SOURCES)[ProblemSource], { readonly checks: string }>["checks"];

export function sourcesThatCheck(fact: CheckedFact): readonly ProblemSource[] {
  const specs: Readonly<Record<ProblemSource, ProblemSourceSpec>> = PROBLEM_SOURCES;
  return PROBLEM_SOURCE_NAMES.filter((source) => specs[source].checks === fact);
}
