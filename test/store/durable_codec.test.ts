import { createHash } from "node:crypto";
import { describe, expect, test } from "vitest";
import { encodeBigintJson } from "../../src/core/bigint_json.js";
import { NEVER_PAUSED } from "../../src/core/messages/nodes.js";
import { type Durable, freshDurable } from "../../src/core/state/durable.js";
import { durableCodec } from "../../src/store/durable_codec.js";
import { type Parsed, parseState, serializeState } from "../../src/store/state_format.js";

const IDENTITY = { cluster: "shop", node: "n1", incarnation: "i-1", system_identifier: null };
const WORD: Durable = {
  ...freshDurable("shop", "n1", "i-1"),
  promise: { term: 7n, attempt: null },
  promises: [{ term: 7n, sidecarStart: "b" }],
  nonVoter: true,
  pause: { paused: true, number: 3, by: "n2" },
};

/** Parses a file as written before format 3, where the checksum covers only the body. */
function older(format: number, word: object): Parsed<Durable> {
  const body = Buffer.from(`${JSON.stringify(IDENTITY)}\n${encodeBigintJson(word)}`);
  const head = `QUORATE-STATE ${format} ${body.length} ${createHash("sha256").update(body).digest("hex")}\n`;
  return parseState("f", Buffer.concat([Buffer.from(head), body]), durableCodec);
}

describe("durable state codec", () => {
  test("survives a round trip", () => {
    const parsed = parseState("f", serializeState(IDENTITY, WORD, durableCodec), durableCodec);
    expect(parsed).toMatchObject({ kind: "ok", value: WORD });
  });

  /** The keys in the file, which sidecars of every version read. */
  const FILE_KEYS = { held: true, promises: [{ term: 7n, boot: "b" }] };

  test("keeps the keys that every version writes", () => {
    const text = durableCodec.encode({ ...WORD, hadData: true });
    const { hadData, promises, ...same } = WORD;
    expect([hadData, promises.length]).toEqual([false, 1]);
    expect(JSON.parse(text)).toEqual(JSON.parse(encodeBigintJson({ ...same, ...FILE_KEYS })));
    expect(durableCodec.decode(text, 3)).toEqual({ ...WORD, hadData: true });
  });

  test("stores the directory identity and the relocations of nodes", () => {
    const last = { number: 2, place: "12.34", term: 7n, sidecarStart: "c" };
    const moved: Durable = {
      ...WORD,
      place: "12.34",
      moved: last,
      moves: [{ node: "n2", incarnation: "i-2", ...last }],
    };
    expect(durableCodec.decode(durableCodec.encode(moved), 3)).toEqual(moved);
    const broken = { ...moved, moves: [{ node: "n2" }] } as unknown as Durable;
    expect(() => durableCodec.decode(durableCodec.encode(broken), 3)).toThrow(SyntaxError);
  });

  test("reads format 2, with elections not paused", () => {
    const { pause, hadData, ...word } = WORD;
    expect([pause.paused, hadData]).toEqual([true, false]);
    const upgraded = { ...word, hadData: true, pause: NEVER_PAUSED };
    expect(older(2, { ...word, ...FILE_KEYS })).toMatchObject({ kind: "ok", value: upgraded });
  });

  test("reads format 1, which also lacks earlier promises", () => {
    const { pause, promises, nonVoter, hadData, ...word } = WORD;
    expect([pause.paused, promises.length, nonVoter, hadData]).toEqual([true, 1, true, false]);
    const upgraded = { ...word, hadData: true, promises: [], nonVoter: false, pause: NEVER_PAUSED };
    expect(older(1, { ...word, held: true })).toMatchObject({ kind: "ok", value: upgraded });
  });

  test("rejects a file that lacks a field of its format", () => {
    const { pause, ...word } = WORD;
    expect(pause.paused).toBe(true);
    const bytes = serializeState(IDENTITY, word as unknown as Durable, durableCodec);
    expect(parseState("f", bytes, durableCodec)).toMatchObject({ kind: "refused", refusal: { code: "unreadable" } });
    expect(older(2, { ...word, promises: undefined })).toMatchObject({ kind: "refused" });
  });
});
