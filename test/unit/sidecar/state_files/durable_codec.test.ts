import { createHash } from "node:crypto";
import { describe, expect, test } from "vitest";
import { encodeBigintJson } from "../../../../src/core/bigint_json.js";
import { NEVER_PAUSED } from "../../../../src/core/messages/nodes.js";
import { type Durable, initialDurable } from "../../../../src/core/state/durable.js";
import { durableCodec } from "../../../../src/sidecar/state_files/durable_codec.js";
import { type Parsed, parseState, serializeState } from "../../../../src/sidecar/state_files/state_format.js";

const IDENTITY = { cluster: "shop", node: "n1", incarnation: "i-1", system_identifier: null };
const STATE: Durable = {
  ...initialDurable("shop", "n1", "i-1"),
  promise: { term: 7n, attempt: null },
  promises: [{ term: 7n, sidecarStart: "b" }],
  nonVoter: true,
  pause: { paused: true, number: 3, by: "n2" },
};

/** Parses a file as written before format 3, where the checksum covers only the body. */
function parseLegacy(format: number, fields: object): Parsed<Durable> {
  const body = Buffer.from(`${JSON.stringify(IDENTITY)}\n${encodeBigintJson(fields)}`);
  const head = `QUORATE-STATE ${format} ${body.length} ${createHash("sha256").update(body).digest("hex")}\n`;
  return parseState("f", Buffer.concat([Buffer.from(head), body]), durableCodec);
}

describe("durable state codec", () => {
  test("stores the position of a rewind where a write by 0.2.0 drops it", () => {
    const rewinding = { ...STATE, rewindsFrom: { timeline: 6n, lsn: 80n } };
    const text = durableCodec.encode(rewinding);
    expect(durableCodec.decode(text, 3)).toEqual(rewinding);
    const file = JSON.parse(text) as { promises: { term: unknown; boot: string }[] };
    const rewritten = { ...file, promises: file.promises.map(({ term, boot }) => ({ term, boot })) };
    expect(durableCodec.decode(JSON.stringify(rewritten), 3)).toEqual(STATE);
  });

  test.each([false, true])("stores a conditional vote so that 0.8.0 reads and writes a non-voter (%s)", (nonVoter) => {
    const copied = { ...STATE, nonVoter, conditionalVote: true };
    const text = durableCodec.encode(copied);
    expect(durableCodec.decode(text, 3)).toEqual(copied);
    const file = JSON.parse(text) as { promises: { term: unknown; boot: string }[] };
    const rewritten = { ...file, promises: file.promises.map(({ term, boot }) => ({ term, boot })) };
    expect(durableCodec.decode(JSON.stringify(rewritten), 3)).toEqual({ ...STATE, nonVoter: true });
  });

  test("stores the term up to which WAL was discarded, and rejects another type", () => {
    const text = durableCodec.encode({ ...STATE, discardedTerm: 6n });
    expect(durableCodec.decode(text, 3).discardedTerm).toBe(6n);
    expect(() => durableCodec.decode(JSON.stringify({ ...JSON.parse(text), discardedTerm: "6" }), 3)).toThrow();
  });

  test("survives a round trip", () => {
    const parsed = parseState("f", serializeState(IDENTITY, STATE, durableCodec), durableCodec);
    expect(parsed).toMatchObject({ kind: "ok", value: STATE });
  });

  /** The keys in the file, which sidecars of every version read. */
  const FILE_KEYS = { founding: 0n, held: true, promises: [{ term: 7n, boot: "b" }] };

  test("keeps the keys that every version writes", () => {
    const text = durableCodec.encode({ ...STATE, hadData: true });
    const { hadData, promises, ...same } = STATE;
    expect([hadData, promises.length]).toEqual([false, 1]);
    expect(JSON.parse(text)).toEqual(JSON.parse(encodeBigintJson({ ...same, bootstrapping: undefined, ...FILE_KEYS })));
    expect(durableCodec.decode(text, 3)).toEqual({ ...STATE, hadData: true });
  });

  test("stores the directory identity and the relocations of nodes", () => {
    const last = { number: 2, location: "12.34", term: 7n, sidecarStart: "c" };
    const moved: Durable = {
      ...STATE,
      location: "12.34",
      moved: last,
      moves: [{ node: "n2", incarnation: "i-2", ...last }],
    };
    expect(durableCodec.decode(durableCodec.encode(moved), 3)).toEqual(moved);
    const broken = { ...moved, moves: [{ node: "n2" }] } as unknown as Durable;
    expect(() => durableCodec.decode(durableCodec.encode(broken), 3)).toThrow(SyntaxError);
  });

  test("reads format 2, with elections not paused", () => {
    const { pause, hadData, ...fields } = STATE;
    expect([pause.paused, hadData]).toEqual([true, false]);
    const upgraded = { ...fields, hadData: true, pause: NEVER_PAUSED };
    expect(parseLegacy(2, { ...fields, bootstrapping: undefined, ...FILE_KEYS })).toMatchObject({
      kind: "ok",
      value: upgraded,
    });
  });

  test("reads format 1, which also lacks earlier promises", () => {
    const { pause, promises, nonVoter, hadData, ...fields } = STATE;
    expect([pause.paused, promises.length, nonVoter, hadData]).toEqual([true, 1, true, false]);
    const upgraded = { ...fields, hadData: true, promises: [], nonVoter: false, pause: NEVER_PAUSED };
    expect(parseLegacy(1, { ...fields, bootstrapping: undefined, founding: 0n, held: true })).toMatchObject({
      kind: "ok",
      value: upgraded,
    });
  });

  test("rejects a file that lacks a field of its format", () => {
    const { pause, ...fields } = STATE;
    expect(pause.paused).toBe(true);
    const bytes = serializeState(IDENTITY, fields as unknown as Durable, durableCodec);
    expect(parseState("f", bytes, durableCodec)).toMatchObject({ kind: "refused", refusal: { code: "unreadable" } });
    expect(parseLegacy(2, { ...fields, promises: undefined })).toMatchObject({ kind: "refused" });
  });
});
