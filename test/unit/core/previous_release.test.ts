import { expect, test } from "vitest";
import { isFormerServerExcluded } from "../../../src/core/leader/slots.js";
import { isOnlyWarning } from "../../../src/core/messages/status_codes.js";
import { FORMER_WARNINGS, NEW_WARNINGS } from "../../../src/core/releases.js";
import type { Leading } from "../../../src/core/state/leading.js";
import type { State } from "../../../src/core/state/state.js";
import { StepContext } from "../../../src/core/state/step_context.js";
import { statusOf } from "../../../src/core/status/status.js";
import { step } from "../../../src/core/step.js";
import { freshState } from "../sidecar/event_loop/scripted_ports.js";

const STAMP = { nowMs: 1, jitter: 0 };
const LOST = { kind: "peer_lost", peer: "n2", reason: "", refused: true } as const;

const withVolatile = (state: State, change: Partial<State["volatile"]>): State => ({
  ...state,
  volatile: { ...state.volatile, ...change },
});

test("a warning that only one of the two releases defines does not degrade the cluster", () => {
  expect([...NEW_WARNINGS, ...FORMER_WARNINGS].filter((code) => !isOnlyWarning({ code }))).toEqual([]);
});

test("a new warning is withheld only while a sidecar of 0.8.0 is connected", () => {
  const fresh = freshState();
  const codes = ["superuser_password_changed", "password_not_applied"] as const;
  const problems = codes.map((code) => ({ code, text: "", next: "" }));
  const warned = withVolatile(fresh, { postgres: { ...fresh.volatile.postgres, problems } });
  const beside = (quorateVersion: string) => {
    const own = statusOf(fresh);
    const status = { ...own, node: "n2", facts: { ...own.facts, quorateVersion } };
    return step(warned, { kind: "peer_status", peer: "n2", status }, STAMP).state;
  };
  const reported = (state: State) => statusOf(state).problems?.map(({ code }) => code);
  expect(reported(beside("0.8.0"))).toEqual(["password_not_applied"]);
  expect(reported(beside("0.9.0"))).toEqual(codes);
  expect(reported(step(beside("0.8.0"), LOST, STAMP).state)).toEqual(codes);
});

test("a follower with an unsupported version no longer honors the replication lease", () => {
  const fresh = freshState();
  const honored = { n2: { incarnation: "n2-a", ms: 900 }, n3: { incarnation: "n3-a", ms: 900 } };
  const state = withVolatile(fresh, { lease: { ...fresh.volatile.lease, honored } });
  const after = (more: object) => Object.keys(step(state, { ...LOST, ...more }, STAMP).state.volatile.lease.honored);
  expect([after({}), after({ unsupportedVersion: "0.6.0" })]).toEqual([["n2", "n3"], ["n3"]]);
});

test("a relocation without its own slot excludes the former server only after it has held the shared one", () => {
  const fresh = freshState();
  const config = { ...fresh.config, timings: { ...fresh.config.timings, replicationLeaseMs: 900 } };
  const leading = { served: [], senders: { n1: { sinceMs: 0 } } } as unknown as Leading;
  const lease = { ...fresh.volatile.lease, requestedMs: 0 };
  const status = { ...statusOf(fresh), moved: { number: 1, location: "b", term: 2n, sidecarStart: "s" } };
  const isExcludedAt = (nowMs: number) =>
    isFormerServerExcluded(
      new StepContext(withVolatile({ ...fresh, config }, { nowMs, leading, lease })),
      leading,
      status,
    );
  const holdMs = config.timings.fencingWatchdogMs + config.timings.detectMs;
  expect([holdMs - 1, holdMs].map(isExcludedAt)).toEqual([false, true]);
});
