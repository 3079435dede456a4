import { truncateSync, writeFileSync } from "node:fs";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { decodeBigintJson, encodeBigintJson } from "../../../../src/core/bigint_json.js";
import { STATE_FILE_NAME, StateFile } from "../../../../src/sidecar/state_files/state_file.js";
import type { StateCodec, StateIdentity } from "../../../../src/sidecar/state_files/state_format.js";
import { descriptorsOf } from "../../../support/descriptors.js";
import { tempDir } from "../../../support/temp_dir.js";

interface Durable {
  readonly promised: bigint;
  readonly note: string;
}

const codec: StateCodec<Durable> = {
  encode: encodeBigintJson,
  decode: (text) => {
    const value = decodeBigintJson(text) as Durable;
    if (typeof value.promised !== "bigint") throw new TypeError("promised is missing");
    return value;
  },
};
const IDENTITY: StateIdentity = {
  cluster: "shop",
  node: "n1",
  incarnation: "i-1",
  system_identifier: 7_301_234_567_890_123_456n,
};
const VALUE: Durable = { promised: 7n, note: "ünïcode\nand a line break" };

function open(directory: string, node = "n1", cluster = "shop"): StateFile<Durable> {
  return new StateFile({ directory, cluster, node, codec });
}

async function written(): Promise<{ directory: string; path: string; bytes: Buffer }> {
  const directory = join(await tempDir(), "deep", "state");
  const file = open(directory);
  expect(await file.read()).toEqual({ kind: "absent" });
  await file.write(IDENTITY, VALUE);
  return { directory, path: file.path, bytes: await readFile(file.path) };
}

async function codeOf(directory: string): Promise<string> {
  const read = await open(directory).read();
  return read.kind === "refused" ? read.refusal.code : read.kind;
}

describe("state file", () => {
  test("close releases its descriptors, also during a write", async ({ skip }) => {
    skip(process.platform !== "linux", "requires /proc");
    const directory = await tempDir();
    for (const isWriting of [false, true]) {
      const file = open(directory);
      await file.read();
      await file.write(IDENTITY, VALUE);
      expect(await descriptorsOf("self", directory)).toBe(2);
      const writing = isWriting ? file.write(IDENTITY, { ...VALUE, promised: 8n }) : null;
      file.close();
      await writing;
      expect(await descriptorsOf("self", directory)).toBe(0);
    }
    expect(await open(directory).read()).toMatchObject({ value: { promised: 8n } });
  });

  test("round-trips the identity and bigint values", async () => {
    const { directory } = await written();
    expect(await open(directory).read()).toEqual({ kind: "ok", identity: IDENTITY, value: VALUE });
  });

  test("is readable only by its owner", async () => {
    const { directory, path } = await written();
    expect((await stat(path)).mode & 0o777).toBe(0o600);
    expect((await stat(directory)).mode & 0o777).toBe(0o700);
  });

  test("rejects a file truncated at any length, names it and leaves it unchanged", async () => {
    const { directory, path, bytes } = await written();
    truncateSync(path);
    for (let length = 0; length < bytes.length; length++) {
      writeFileSync(path, bytes.subarray(0, length), { flag: "r+" });
      expect(await codeOf(directory), `length ${length}`).toBe("torn");
    }
    const read = await open(directory).read();
    expect(read.kind === "refused" && read.refusal.message).toContain(path);
    expect(await readFile(path)).toEqual(bytes.subarray(0, -1));
  });

  test("detects any flipped bit", async () => {
    const { directory, path, bytes } = await written();
    const header = (bytes.indexOf("\n") + 1) * 8;
    for (let bit = 0; bit < bytes.length * 8; bit += bit < header ? 1 : 5) {
      const flipped = Buffer.from(bytes);
      flipped[bit >> 3] = (flipped[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      // In place, because ext4 flushes a file that was truncated and rewritten.
      writeFileSync(path, flipped, { flag: "r+" });
      // A flip in the format digit may produce a newer format, which is rejected with a different code.
      expect(["torn", "newer_format"], `bit ${bit}`).toContain(await codeOf(directory));
    }
  });

  test("rejects trailing bytes", async () => {
    const { directory, path, bytes } = await written();
    await writeFile(path, Buffer.concat([bytes, Buffer.from("x")]));
    expect(await codeOf(directory)).toBe("torn");
  });

  test("rejects the file of another node or cluster as foreign", async () => {
    const { directory } = await written();
    for (const other of [open(directory, "n2"), open(directory, "n1", "stage")]) {
      const read = await other.read();
      expect(read.kind === "refused" && read.refusal.code).toBe("foreign");
      expect(read.kind === "refused" && read.refusal.message).toMatch(/\bn1\b.*\bshop\b/);
    }
  });

  test("rejects a newer format", async () => {
    const { directory, path, bytes } = await written();
    await writeFile(path, bytes.toString("utf8").replace("QUORATE-STATE 3 ", "QUORATE-STATE 4 "));
    expect(await codeOf(directory)).toBe("newer_format");
  });

  test("reports an intact file that the codec rejects as unreadable, not torn", async () => {
    const directory = await tempDir();
    const file = new StateFile({ directory, cluster: "shop", node: "n1", codec: { encode: String, decode: String } });
    await file.read();
    await file.write(IDENTITY, "{}");
    expect(await codeOf(directory)).toBe("unreadable");
  });

  test("ignores and removes a temporary file left by a crash", async () => {
    const { directory, path } = await written();
    await writeFile(`${path}.tmp`, "half a st");
    expect((await open(directory).read()).kind).toBe("ok");
    expect(await readdir(directory)).toEqual([STATE_FILE_NAME]);
  });

  test("never overwrites a rejected file", async () => {
    const { directory, path } = await written();
    await writeFile(path, "rubbish");
    const file = open(directory);
    await file.read();
    await expect(file.write(IDENTITY, VALUE)).rejects.toMatchObject({ code: "not_read" });
    expect(await readFile(path, "utf8")).toBe("rubbish");
  });

  test("rejects a write before the first read, during another write, or for another node", async () => {
    const { directory } = await written();
    const file = open(directory);
    await expect(file.write(IDENTITY, VALUE)).rejects.toMatchObject({ code: "not_read" });
    await file.read();
    const first = file.write(IDENTITY, VALUE);
    await expect(file.write(IDENTITY, VALUE)).rejects.toMatchObject({ code: "write_in_progress" });
    await first;
    await file.write(IDENTITY, { ...VALUE, promised: 8n });
    await expect(file.write({ ...IDENTITY, node: "n2" }, VALUE)).rejects.toMatchObject({ code: "foreign" });
    expect(await open(directory).read()).toMatchObject({ value: { promised: 8n } });
  });

  test("keeps the old state and reports the error if a write fails", async () => {
    const { directory, path } = await written();
    const file = open(directory);
    await file.read();
    // Even root cannot open a directory at the temporary file's path for writing.
    const { mkdir, rm } = await import("node:fs/promises");
    await mkdir(`${path}.tmp`);
    await expect(file.write(IDENTITY, { ...VALUE, promised: 9n })).rejects.toThrow(/EISDIR/);
    await rm(`${path}.tmp`, { recursive: true });
    expect(await open(directory).read()).toMatchObject({ value: { promised: 7n } });
  });
});

describe("JSON with bigints", () => {
  test("survives a round trip", async () => {
    const tree = fc.letrec((tie) => ({
      value: fc.oneof(
        { depthSize: "small" },
        fc.bigInt(),
        fc.string(),
        fc.integer(),
        fc.boolean(),
        fc.constant(null),
        fc.array(tie("value")),
        fc.dictionary(fc.string(), tie("value"), { noNullPrototype: true }),
      ),
    })).value;
    await fc.assert(
      fc.property(tree, (value) => {
        fc.pre(!JSON.stringify(value, (_k, v) => (typeof v === "bigint" ? "" : v)).includes("__proto__"));
        expect(decodeBigintJson(encodeBigintJson(value))).toEqual(value);
      }),
    );
  });

  test("rejects malformed bigint values", () => {
    expect(() => decodeBigintJson('{"$bigint":"4x"}')).toThrow(SyntaxError);
    expect(() => decodeBigintJson('{"$bigint":4}')).toThrow(SyntaxError);
  });
});
