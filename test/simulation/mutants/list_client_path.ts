import type { Mutant } from "./mutant.js";

const LISTENER = "src/core/standby/tcp_listener.ts";
const HEALTH_CHECKS = "src/core/view/health_checks.ts";
const CLIENT_PATH = "src/core/leader/client_path.ts";

/** design/rejoining.md#tcp-listener and design/detection.md#client-path-probes */
export const CLIENT_PATH_MUTANTS: readonly Mutant[] = [
  {
    name: "listener-stays-while-cut-off",
    file: LISTENER,
    find: "(isCutOff(state) && electionOf",
    replace: "(Boolean(0) && electionOf",
    why: "A node that is cut off stops listening (design/rejoining.md#tcp-listener)",
    script: "listener_cut_off.txt",
  },
  {
    name: "listener-stays-off-in-election",
    file: LISTENER,
    find: "return !reachesLaterTimeline(state);",
    replace: "return reachesLaterTimeline(state);",
    why: "A possible candidate or source listens (design/rejoining.md#tcp-listener)",
    script: "listener_not_streaming.txt",
  },
  {
    name: "listener-stops-for-common-fault",
    file: LISTENER,
    find: "!reports.every(",
    replace: "!reports.some(",
    why: "A standby keeps its sessions unless the primary does better (design/rejoining.md#tcp-listener)",
    script: "listener_login_fault.txt",
  },
  {
    name: "listener-slow-restart-counts",
    file: LISTENER,
    find: 'postgres.op?.what === "revoke"',
    replace: "false",
    why: "A slow restart causes no further restart (design/rejoining.md#tcp-listener)",
    script: "listener_slow_restart.txt",
  },
  {
    name: "listener-slow-stream-without-backoff",
    file: LISTENER,
    find: "2 ** listenerRetries",
    replace: "1 ** listenerRetries",
    why: "A standby that is slow to connect eventually serves (design/rejoining.md#tcp-listener)",
    script: "listener_slow_restart.txt",
  },
  {
    name: "client-path-without-quorum",
    file: CLIENT_PATH,
    find: "satisfiedAll(rules, id, reporters)",
    replace: "satisfiedAll(rules, id, new Set(reporters).add(id))",
    why: "One follower's report moves no leadership (design/detection.md#client-path-probes)",
    script: "client_path_switchover.txt",
  },
  {
    name: "client-path-to-failing-node",
    file: CLIENT_PATH,
    find: "failures.every(({ node }) => node !== id)",
    replace: "true",
    why: "The successor fails no probe (design/detection.md#client-path-probes)",
    script: "client_path_switchover.txt",
  },
  {
    name: "client-path-to-unchecked-node",
    file: CLIENT_PATH,
    find: "passed.includes(id) === true &&",
    replace: "passed !== undefined &&",
    why: "The successor has checked its own files (design/detection.md#client-path-probes)",
    script: "client_path_switchover.txt",
  },
  {
    name: "health-check-without-quorum",
    file: HEALTH_CHECKS,
    find: "satisfiedAll(rules, id, reporters)",
    replace: "satisfiedAll(rules, id, new Set(reporters).add(id))",
    why: "One follower's check moves no leadership (design/detection.md#health-check-probes)",
    script: "client_path_health_check.txt",
  },
  {
    name: "health-check-unseen-by-leader",
    file: HEALTH_CHECKS,
    find: "decisive.flatMap(",
    replace: "[...decisive, ...compared].flatMap(",
    why: "The leader has reached the successor's port (design/detection.md#health-check-probes)",
    script: "client_path_health_check.txt",
  },
  {
    name: "health-check-acts-at-once",
    file: CLIENT_PATH,
    find: "? stallMs : 0",
    replace: "? 0 * stallMs : 0",
    why: "Results from a partition that has ended move no leadership (design/detection.md#health-check-probes)",
    script: "client_path_health_check.txt",
  },
];
