import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { MoveNotes } from "../../src/core/messages/postgres_facts.js";
import { type Route, routeInMove } from "../../src/core/view/route.js";
import { type Access, type StepName, take } from "../../src/migration/cutover/write_block_rules.js";
import { askedBy, freshHolder, type Holder, hear, type News } from "../../src/pooler/holder.js";
import { hostsText } from "../../src/pooler/hosts_file.js";
import { SINGLE_NODE, singleAt } from "../../src/pooler/single_postgres.js";
import { tempDir } from "../temp_dir.js";

/** The source and target clusters of a migration. The source has the higher term, which must not affect routing. */
const NODES = { old: { host: "10.0.0.1", side: 0 }, fresh: { host: "10.0.0.2", side: 1 } };
type Side = keyof typeof NODES;
const TERMS = { old: 9n, fresh: 2n };
const HOLD_MS = 60_000;

const serves = (side: Side): Route => ({ state: "serves", term: TERMS[side], askedMs: null, port: 5432 });
const noted = (state: MoveNotes["state"], turn: number): MoveNotes => ({ state, turn, wish: null, near: false });

function says(side: Side, notes: MoveNotes | null, askedMs: number | null = null): News {
  return { kind: "route", node: side, route: routeInMove(serves(side), notes, askedMs) };
}

function following(...news: readonly News[]): Holder {
  return news.reduce<Holder>((holder, one, i) => hear(holder, one, 1_000 * i, HOLD_MS), freshHolder(NODES));
}

describe("client routing during a migration between clusters", () => {
  const before = [says("fresh", null), says("old", null), says("old", noted("open", 0))];
  const copied = [...before, says("fresh", noted("follows", 0))];
  const asked = [...copied, says("old", noted("open", 0), 77)];
  const left = [...asked, says("old", noted("shut", 0)), says("old", noted("follows", 1))];
  const moved = [...left, says("fresh", noted("open", 1))];

  it("stays on the source while the target is empty or copying, even if the source has no leader", () => {
    expect(following(says("fresh", null))).toMatchObject({ leader: null, heldMs: null });
    for (const told of [before, copied]) {
      expect(following(...told)).toMatchObject({ leader: { node: "old" }, heldMs: null });
      const gone: News = { kind: "route", node: "old", route: { ...serves("old"), state: "closed", term: 0n } };
      expect(following(...told, gone)).toMatchObject({ leader: { node: "old" }, heldMs: 1_000 * told.length });
    }
  });

  it("pauses on request and resumes on the cluster that accepts writes", () => {
    expect(askedBy(following(...asked))).toEqual({ node: "old", askedMs: 77 });
    expect(following(...asked).heldMs).toBe(4_000);
    expect(following(...left)).toMatchObject({ leader: { node: "old" }, heldMs: 4_000 });
    expect(following(...moved)).toMatchObject({ leader: { node: "fresh", term: 2n }, heldMs: null });
    const back = [says("fresh", noted("follows", 2)), says("old", noted("open", 2))];
    expect(following(...moved, ...back)).toMatchObject({ leader: { node: "old", term: 9n }, heldMs: null });
  });

  it("stays on the target after the migration, also for an agent that starts afterwards", () => {
    const over = [says("old", noted("left", 1)), says("fresh", null)];
    expect(following(...moved, ...over)).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
    expect(following(...over)).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
  });

  it("stays on the source after a rollback, ignoring the last report of an unreachable node", () => {
    const nodes = { ...NODES, gone: { host: "10.0.0.3", side: 1 } };
    const reads: Route = { state: "reads", term: 2n, askedMs: null, port: 5432 };
    const news: readonly News[] = [
      ...moved,
      { kind: "route", node: "gone", route: routeInMove(reads, noted("open", 1), null) },
      { kind: "lost", node: "gone" },
      ...[says("fresh", noted("follows", 2)), says("old", noted("open", 2))],
      ...[says("fresh", null), says("old", null)],
    ];
    const over = news.reduce((holder, one, i) => hear(holder, one, 1_000 * i, HOLD_MS), freshHolder(nodes));
    expect(over).toMatchObject({ leader: { node: "old" }, heldMs: null });
  });

  it("routes only to a cluster last reported as open, and eventually to the one that is open", () => {
    const step = fc.record({
      side: fc.constantFrom<Side>("old", "fresh"),
      name: fc.constantFrom<StepName>("shut", "takeBack", "leave", "enter"),
      /** The cluster whose next queued report is delivered. */
      heard: fc.constantFrom<Side | null>("old", "fresh", null),
    });
    fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const doors: Record<Side, Access> = {
          old: { state: "open", turn: 0, attempt: null },
          fresh: { state: "follows", turn: 0, attempt: null },
        };
        const sent: Record<Side, Access[]> = { old: [doors.old], fresh: [doors.fresh] };
        const last: Partial<Record<Side, Access>> = {};
        let [holder, nowMs] = [freshHolder(NODES), 0];
        const listen = (side: Side) => {
          const door = sent[side].shift();
          if (door === undefined) return;
          last[side] = door;
          nowMs += 1;
          holder = hear(holder, says(side, noted(door.state, door.turn)), nowMs, HOLD_MS);
          const { leader, heldMs } = holder;
          if (leader !== null && heldMs === null) expect(last[leader.node as Side]?.state).toBe("open");
        };
        for (const { side, name, heard } of steps) {
          const other = doors[side === "old" ? "fresh" : "old"];
          // The command opens a cluster only after the other one has handed over.
          const may = name !== "enter" || (other.state === "follows" && other.turn > doors[side].turn);
          const next = may ? take(doors[side], name, { turn: doors[side].turn, attempt: "a" }) : null;
          if (next !== null) sent[side].push(next);
          doors[side] = next ?? doors[side];
          if (heard !== null) listen(heard);
        }
        while (sent.old.length + sent.fresh.length > 0) for (const side of ["old", "fresh"] as const) listen(side);
        const open = (["old", "fresh"] as const).find((side) => doors[side].state === "open");
        if (open !== undefined) expect(holder).toMatchObject({ leader: { node: open }, heldMs: null });
        else expect(holder.heldMs).not.toBe(null);
      }),
      { seed: 32, numRuns: 2_000 },
    );
  });
});

describe("client routing during a migration from a standalone server", () => {
  const single = { host: "10.0.0.9", port: 5432, left: false };
  const heard = (left: boolean, ...news: readonly News[]) =>
    news.reduce<Holder>(
      (holder, one, i) => hear(holder, one, 1_000 * i, HOLD_MS),
      freshHolder({ fresh: NODES.fresh }, { ...single, left }),
    );
  const at = { node: SINGLE_NODE, host: "10.0.0.9", port: 5432 };
  const wanted = { ...noted("follows", 0), wish: "a", near: true };
  const follows = [says("fresh", null), says("fresh", noted("follows", 0))];
  const asked = [...follows, says("fresh", wanted, 77)];
  const moved = [...asked, says("fresh", noted("open", 1))];

  it("stays on the source before and during the copy", () => {
    expect(heard(false, says("fresh", null))).toMatchObject({ leader: at, heldMs: null });
    expect(heard(false, ...follows)).toMatchObject({ leader: at, heldMs: null });
  });

  it("pauses at the target's request and responds to the target", () => {
    expect(heard(false, ...asked)).toMatchObject({ leader: at, heldMs: 2_000 });
    expect(askedBy(heard(false, ...asked))).toEqual({ node: "fresh", askedMs: 77 });
    expect(heard(false, ...asked, says("fresh", noted("follows", 0)))).toMatchObject({ leader: at, heldMs: null });
  });

  it("routes to the target after cutover and completion, also for an agent that starts afterwards", () => {
    expect(heard(false, ...moved)).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
    expect(heard(false, ...moved, says("fresh", null))).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
    expect(heard(true, says("fresh", null))).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
  });

  it("infers a cutover from the include file only if a migration wrote it", async () => {
    const file = join(await tempDir(), "quorate.ini");
    const [old, leader] = [
      { host: "10.0.0.9", port: 5432 },
      { host: "10.0.0.2", port: 5432 },
    ];
    expect(singleAt(old, file).left).toBe(false);
    await writeFile(file, hostsText({ leader, readers: [] }, []));
    expect(singleAt(old, file).left).toBe(false);
    await writeFile(file, hostsText({ leader, readers: [], movedFrom: old }, []));
    expect([singleAt(old, file).left, singleAt({ ...old, port: 5433 }, file).left]).toEqual([true, false]);
  });

  it("routes back only after the target reports that the source is open", () => {
    const shut = [...moved, says("fresh", { ...noted("open", 1), wish: "b" }, 88), says("fresh", noted("shut", 1))];
    expect(heard(false, ...shut)).toMatchObject({ leader: { node: "fresh" }, heldMs: 4_000 });
    const left = [...shut, says("fresh", { ...noted("follows", 2), wish: "b" }, 88)];
    expect(heard(false, ...left)).toMatchObject({ leader: { node: "fresh" }, heldMs: 4_000 });
    expect(heard(false, ...left, says("fresh", noted("follows", 2)))).toMatchObject({ leader: at, heldMs: null });
  });

  it("follows the report of the target's leader and ignores stale reports of other nodes", () => {
    const nodes = { fresh: NODES.fresh, other: { host: "10.0.0.3", side: 1 } };
    const reads: Route = { state: "reads", term: 2n, askedMs: null, port: 5432 };
    const other = (notes: MoveNotes | null): News => ({
      kind: "route",
      node: "other",
      route: routeInMove(reads, notes, null),
    });
    const led = (...news: readonly News[]) =>
      news.reduce((holder, one, i) => hear(holder, one, 1_000 * i, HOLD_MS), freshHolder(nodes, single));
    const ended = [other(noted("follows", 0)), ...moved, says("fresh", null), other(null)];
    expect(led(...ended)).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
    const lost: News = { kind: "lost", node: "other" };
    const returned = [...moved, other(noted("open", 1)), lost, says("fresh", noted("follows", 2)), says("fresh", null)];
    expect(led(...returned)).toMatchObject({ leader: at, heldMs: null });
    const anew = [...returned, says("fresh", noted("follows", 0))];
    expect(led(...anew)).toMatchObject({ leader: at, heldMs: null });
    expect(led(...anew, says("fresh", noted("open", 1)))).toMatchObject({ leader: { node: "fresh" }, heldMs: null });
  });
});
