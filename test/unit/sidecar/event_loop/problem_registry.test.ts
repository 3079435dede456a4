import { expect, expectTypeOf, it } from "vitest";
import type { FactOf } from "../../../../src/core/messages/problem_sources.js";
import { receivedCode } from "../../../../src/core/messages/status_codes.js";
import { ProblemRegistry } from "../../../../src/sidecar/event_loop/problem_registry.js";

const OLD = { code: receivedCode("old"), text: "a password expired", next: "set a new one" };
const FULL = { code: receivedCode("full"), text: "the archive lacks 3 files", next: "look at archive_command" };

it("publishes the problems of all sources, only when they change", () => {
  const published: unknown[] = [];
  const registry = new ProblemRegistry();
  registry.report("roles", [OLD]);
  registry.connect(({ problems }) => published.push(problems));
  registry.report("archive", [FULL]);
  registry.report("archive", [FULL]);
  registry.report("slots", []);
  registry.report("roles", []);
  registry.report("archive", []);
  expect(published).toEqual([[OLD], [FULL, OLD], [FULL], []]);
});

it("publishes nothing while there are no problems", () => {
  const published: unknown[] = [];
  const registry = new ProblemRegistry();
  registry.connect(({ problems }) => published.push(problems));
  expect(published).toEqual([]);
});

it("leaves a fact unknown until all its sources have checked it, unless one affirms it", () => {
  const published: unknown[] = [];
  const registry = new ProblemRegistry();
  registry.connect(({ interlocks }) => published.push(interlocks));
  registry.report("move", [], { isMigrating: false });
  expect(published).toEqual([]);
  registry.report("subscriptions", [], { isMigrating: false });
  registry.report("subscriptions", []);
  registry.report("move", [], { isMigrating: true });
  expect(published).toEqual([{ isMigrating: false }, {}, { isMigrating: true }]);
});

it("awaits the disks and pages before the data counts as sound, but not the settings, which can only affirm", () => {
  const published: unknown[] = [];
  const registry = new ProblemRegistry();
  registry.connect(({ interlocks }) => published.push(interlocks));
  registry.report("disks", [], { isDataSuspect: false });
  expect(published).toEqual([]);
  registry.report("pages", [], { isDataSuspect: false });
  registry.report("settings", [], { isDataSuspect: true });
  expect(published).toEqual([{ isDataSuspect: false }, { isDataSuspect: true }]);
});

it("accepts only known sources, each with its own fact", () => {
  expectTypeOf<"disk">().not.toExtend<Parameters<ProblemRegistry["report"]>[0]>();
  expectTypeOf<keyof FactOf<"disks">>().toEqualTypeOf<"isDataSuspect">();
  expectTypeOf<FactOf<"archive">>().toBeNever();
});

it("limits the number and length of problems, and escapes their text", () => {
  const registry = new ProblemRegistry();
  const text = `büro\n\u001b[31m\u202e${"😀".repeat(1_000_000)}`;
  const many = Array.from({ length: 1000 }, () => ({ code: receivedCode("many"), text, next: text }));
  registry.report("databases", [...many, { code: receivedCode("other"), text: "short", next: "" }]);
  const problems = registry.reportedBy("databases") ?? [];
  expect(JSON.stringify(problems).length).toBeLessThan(200_000);
  expect(problems.at(-1)).toEqual({ code: receivedCode("other"), text: "short", next: "" });
  for (const each of [problems[0]?.text, problems[0]?.next]) expect(each).toMatch(/^büro[\\\w[]+😀+\.\.\.$/u);
});
