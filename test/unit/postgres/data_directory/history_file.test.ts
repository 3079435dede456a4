import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { InvariantBroken } from "../../../../src/core/assert.js";
import type { History } from "../../../../src/core/wal/history.js";
import { formatLsn } from "../../../../src/core/wal/lsn.js";
import { chooseOsUser } from "../../../../src/platform/process/os_user.js";
import {
  formatHistoryFile,
  historyFileName,
  parseHistoryFile,
  readHistory,
  realHistoriesAbove,
  timelineOfHistoryFile,
} from "../../../../src/postgres/data_directory/history_file.js";
import { writePlaceholders } from "../../../../src/postgres/data_directory/placeholders.js";
import { timelineAt } from "../../../../src/postgres/replication/revoke.js";

const bytes = (text: string) => Buffer.from(text, "latin1");

/** Increasing timelines with non-decreasing LSNs. */
const history = fc
  .array(fc.tuple(fc.bigInt({ min: 1n, max: 1000n }), fc.bigInt({ min: 0n, max: 1n << 40n })), {
    minLength: 1,
    maxLength: 20,
  })
  .map((steps): History => {
    let timeline = 0n;
    let end = 0n;
    const ancestors = steps.map(([jump, grown]) => {
      timeline += jump;
      end += grown;
      return { timeline, end };
    });
    return { timeline: timeline + 1n, ancestors };
  });

describe("timeline history file", () => {
  it("is named as in PostgreSQL", () => {
    expect(historyFileName(42n)).toBe("0000002A.history");
    expect(timelineOfHistoryFile("0000002A.history")).toBe(42n);
    for (const name of ["0000002a.history", "2A.history", "0000002A.history.ready", "00000001000000000000002A"]) {
      expect(timelineOfHistoryFile(name)).toBeUndefined();
    }
  });

  it("parses PostgreSQL's format, including the zero-padded switch points of version 19", () => {
    const expected = {
      kind: "history",
      history: {
        timeline: 7n,
        ancestors: [
          { timeline: 1n, end: 0x3000060n },
          { timeline: 5n, end: 0x1_0000_00a0n },
        ],
      },
    };
    const reason = "no recovery target specified";
    expect(parseHistoryFile(7n, bytes(`1\t0/3000060\t${reason}\n\n5\t1/A0\t${reason}\n`))).toEqual(expected);
    expect(parseHistoryFile(7n, bytes(`1\t0/03000060\t${reason}\n\n5\t1/000000A0\t${reason}\n`))).toEqual(expected);
    expect(parseHistoryFile(7n, bytes("# by hand\n  1 0/3000060\n5\t1/A0\n"))).toEqual(expected);
  });

  it.each([["# gap\n"], [""], ["\n\n"], ["# gap"]])("without a parent is a placeholder: %j", (text) => {
    expect(parseHistoryFile(7n, bytes(text))).toEqual({ kind: "placeholder" });
  });

  it.each([
    ["arbitrary text", "hello\n"],
    ["a truncated line", "1\t0/30"],
    ["no switch point", "1\n"],
    ["a timeline above its own", "9\t0/3000060\tx\n"],
    ["its own timeline", "7\t0/3000060\tx\n"],
    ["decreasing timelines", "5\t0/3000060\tx\n2\t0/4000060\tx\n"],
    ["a decreasing switch point", "2\t0/3000060\tx\n5\t0/2000060\tx\n"],
    ["timeline 0", "0\t0/3000060\tx\n"],
    ["a timeline beyond int4", "4294967295\t0/3000060\tx\n"],
  ])("with %s is rejected with a reason", (_title, text) => {
    const parsed = parseHistoryFile(7n, bytes(text));
    expect(parsed.kind).toBe("refused");
    if (parsed.kind === "refused") expect(parsed.reason).toContain("00000007.history");
  });

  it("survives a round trip", async () => {
    await fc.assert(
      fc.property(history, (generated) => {
        expect(parseHistoryFile(generated.timeline, bytes(formatHistoryFile(generated, 19)))).toEqual({
          kind: "history",
          history: generated,
        });
      }),
    );
  });

  it("never throws on arbitrary bytes", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.bigInt({ min: 2n, max: 9n }), (junk, timeline) => {
        expect(["history", "placeholder", "refused"]).toContain(parseHistoryFile(timeline, junk).kind);
      }),
    );
  });

  it("never yields a partial LSN when truncated", async () => {
    await fc.assert(
      fc.property(history, fc.nat(), (generated, cut) => {
        const whole = formatHistoryFile(generated, 15);
        const parsed = parseHistoryFile(generated.timeline, bytes(whole.slice(0, cut % whole.length)));
        if (parsed.kind !== "history") return;
        expect(generated.ancestors.slice(0, parsed.history.ancestors.length)).toEqual(parsed.history.ancestors);
      }),
    );
  });
});

describe("timeline of the record that ends at an LSN", () => {
  it("is the parent's at the switch point itself, and the child's one byte later", async () => {
    await fc.assert(
      fc.property(history, (generated) => {
        for (const { end } of generated.ancestors) {
          const owner = generated.ancestors.find((ancestor) => ancestor.end === end)?.timeline;
          expect(timelineAt(generated, end), formatLsn(end)).toBe(owner);
        }
        const last = generated.ancestors.at(-1);
        expect(timelineAt(generated, (last?.end ?? 0n) + 1n)).toBe(generated.timeline);
      }),
    );
  });
});

describe("pg_wal", () => {
  let dataDir: string;
  let wal: string;
  beforeEach(async () => {
    dataDir = await mkdtemp(join(tmpdir(), "quorate-history-"));
    wal = join(dataDir, "pg_wal");
    await mkdir(wal);
  });
  afterEach(() => rm(dataDir, { recursive: true, force: true }));

  it("gets hard-linked placeholders for skipped timelines, and keeps existing files", async () => {
    const user = await chooseOsUser({});
    await writeFile(join(wal, historyFileName(5n)), "2\t0/3000060\tx\n");
    expect(await writePlaceholders({ dataDir, held: 2n, term: 9n, user })).toBe(5);
    expect((await readdir(wal)).sort()).toEqual([3n, 4n, 5n, 6n, 7n, 8n].map(historyFileName));
    expect((await readHistory(dataDir, 5n)).kind).toBe("history");
    expect((await readHistory(dataDir, 6n)).kind).toBe("placeholder");
    const [first, last] = await Promise.all([3n, 8n].map((timeline) => stat(join(wal, historyFileName(timeline)))));
    expect(first?.ino).toBe(last?.ino);
    expect(first?.mode).toBe(0o100600);
    expect(first?.uid).toBe(user.uid);
    expect(await writePlaceholders({ dataDir, held: 2n, term: 9n, user })).toBe(0);
  });

  it("gets no placeholder if the term is the next timeline, and rejects a term that is not higher", async () => {
    const user = await chooseOsUser({});
    expect(await writePlaceholders({ dataDir, held: 2n, term: 3n, user })).toBe(0);
    await expect(writePlaceholders({ dataDir, held: 3n, term: 3n, user })).rejects.toThrow(InvariantBroken);
  });

  it("lists history files above the current timeline, including damaged ones but not placeholders", async () => {
    await writeFile(join(wal, historyFileName(3n)), "2\t0/3000060\tx\n");
    await writeFile(join(wal, historyFileName(4n)), "# gap\n");
    expect(await realHistoriesAbove(dataDir, 3n)).toEqual([]);
    await writeFile(join(wal, historyFileName(9n)), "junk\n");
    expect(await realHistoriesAbove(dataDir, 3n)).toEqual([9n]);
    expect(await realHistoriesAbove(dataDir, 2n)).toEqual([3n, 9n]);
  });

  it("needs no history file for timeline 1, and reports it missing for other timelines", async () => {
    expect(await readHistory(dataDir, 1n)).toEqual({ kind: "history", history: { timeline: 1n, ancestors: [] } });
    expect(await readHistory(dataDir, 2n)).toEqual({ kind: "missing" });
  });
});
