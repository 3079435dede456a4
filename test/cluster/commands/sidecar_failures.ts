/** What each command does while PostgreSQL runs without some of its sidecars. */

export const FAILURES = ["leader", "followers", "grpc", "witness"] as const;
/** The leader's sidecar is dead; both followers' are; no sidecar reaches another; the witness's is dead. */
export type Failure = (typeof FAILURES)[number];

export interface Invocation {
  /** For a shell, in which $LEADER, $STANDBY and $THIRD are the members. With a witness, that is $THIRD. */
  readonly line: string;
  /** It must fail or be refused in the other states. */
  readonly succeeds?: readonly Failure[];
  /** A success ends the term and the sessions. Any other outcome must keep both. */
  readonly replacesLeader?: true;
  /** Runs first, on the healthy cluster. */
  readonly prepare?: string;
}

const WITH_LEADER: readonly Failure[] = ["followers", "grpc", "witness"];
/** Longer than the lease. */
const WAIT = "--wait 5s";

/** Without gRPC, the change is stored, but the command fails because the followers do not apply it. */
function setting(line: string): Invocation {
  return { line: `${line} --deadline $DEADLINE`, succeeds: ["followers", "witness"] };
}

/** In the order of execution. */
export const CHANGING_COMMANDS: Readonly<Record<string, readonly Invocation[]>> = {
  "force-remove": [
    { line: "quorate force-remove $LEADER --yes" },
    { line: "quorate force-remove $LEADER $THIRD --yes" },
    { line: "quorate force-remove $STANDBY $THIRD --yes" },
    { line: "quorate force-remove --keep $STANDBY --assume-lost --yes" },
    { line: "quorate force-remove --keep $LEADER --assume-lost --yes" },
  ],
  "open-snapshot": [{ line: "quorate open-snapshot $STANDBY --yes" }],
  readmit: [{ line: `quorate readmit $STANDBY ${WAIT} --yes` }],
  adopt: [{ line: "quorate adopt --yes" }],
  restore: [{ line: "quorate restore --commit --yes --deadline 2s" }],
  upgrade: [{ line: "quorate upgrade --to $NEXT_MAJOR --yes" }],
  reinit: [{ line: "quorate reinit $LEADER --yes" }, { line: "quorate reinit $STANDBY --yes" }],
  join: [{ line: `quorate join n4 ${WAIT} -c with-n4.yaml` }],
  "policy set": [
    { line: `quorate policy set all ${WAIT} --yes` },
    { line: "quorate policy set at_least:2 --yes", succeeds: ["witness"] },
  ],
  // After a pause, it would dissolve the cluster.
  uninstall: [
    { line: "quorate uninstall $LEADER --yes" },
    { line: "quorate uninstall $STANDBY --yes" },
    { line: "quorate uninstall $LEADER --standby --yes" },
    { line: "quorate uninstall $STANDBY --standby --yes" },
  ],
  cancel: [{ line: "quorate cancel", succeeds: FAILURES }],
  pause: [{ line: "quorate pause", succeeds: FAILURES }],
  resume: [{ line: "quorate resume", succeeds: FAILURES }],
  password: [{ line: "quorate password --restore --node $LEADER", succeeds: FAILURES }],
  "config set": [setting("quorate config set work_mem=$((RANDOM + 100))0kB --confirm-within 10m --yes")],
  "config confirm": [setting("quorate config confirm")],
  "config edit": [setting('EDITOR="sed -i s/0kB/1kB/" quorate config edit --yes')],
  "config apply": [setting("quorate config apply $QUORATE_CONFIG --yes")],
  "config tune": [{ ...setting("quorate config tune --yes"), succeeds: ["witness"] }],
  "config rollback": [setting("quorate config rollback --yes")],
  "backup now": [{ line: "quorate backup now", succeeds: WITH_LEADER }],
  "backup expire": [{ line: "quorate backup expire", succeeds: WITH_LEADER }],
  reload: [
    { line: "quorate reload $LEADER" },
    { line: "quorate reload --all" },
    { line: "quorate reload --all --force" },
  ],
  maintenance: [
    { line: "quorate maintenance $STANDBY --yes" },
    { line: "quorate maintenance $STANDBY --end", succeeds: WITH_LEADER },
    { line: "quorate maintenance $LEADER --yes && quorate maintenance $LEADER --end", replacesLeader: true },
  ],
  restart: [
    { line: "quorate restart $STANDBY --yes" },
    { line: "quorate restart $LEADER --yes", replacesLeader: true },
    { line: "quorate restart --all --yes", replacesLeader: true },
  ],
  switchover: [{ line: "quorate switchover --yes", replacesLeader: true, succeeds: ["witness"] }],
  failover: [{ line: "quorate failover --yes", replacesLeader: true, succeeds: ["leader", "witness"] }],
  "migrate start": [{ line: "quorate migrate start $SOURCE", succeeds: ["witness"] }],
  "migrate switch": [
    {
      line: "quorate migrate switch --yes",
      succeeds: ["witness"],
      prepare: "quorate migrate start $SOURCE && quorate migrate status --wait",
    },
  ],
  "migrate back": [{ line: "quorate migrate back" }],
  "migrate cancel": [{ line: "quorate migrate cancel" }],
  "migrate end": [{ line: "quorate migrate end", succeeds: ["witness"] }],
  remove: [
    // Follows features/migration/command/actions.ts: maintenance
    { line: `quorate remove $LEADER ${WAIT} --yes`, prepare: "quorate maintenance $STANDBY --end" },
    { line: `quorate remove $STANDBY ${WAIT} --yes` },
    // Follows features/quorum_loss/command/serving_primary.ts: remove
    { line: `quorate remove $THIRD ${WAIT} --yes`, succeeds: ["witness"] },
  ],
};

/** These only read, act as a client of PostgreSQL, or change nothing but local files and processes. */
export const OTHER_COMMANDS: readonly string[] = [
  ...["status", "watch", "explain", "history", "support-bundle", "lost-commits", "version", "man", "completion"],
  ...["config check", "config diff", "config show", "config history", "policy check"],
  ...["config haproxy", "config pgbouncer", "config prometheus"],
  ...["backup list", "backup config", "backup verify", "migrate check", "migrate status", "migrate verify"],
  ...["psql", "uri", "feed", "pooler", "fetch-wal"],
  ...["demo stop", "init", "setup", "deploy", "run", "config import", "tls init", "kubernetes secrets"],
  ...["commit-guard install", "commit-guard test", "demo"],
  // These only have subcommands.
  ...["config", "policy", "backup", "migrate", "tls", "kubernetes", "commit-guard"],
];
