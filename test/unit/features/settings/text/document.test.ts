import { Readable } from "node:stream";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { parseAssignments } from "../../../../../src/features/settings/command/assignments.js";
import { parseDocumentFile, readDocumentText } from "../../../../../src/features/settings/command/document_file.js";
import { formatDocument, parseDocumentText } from "../../../../../src/features/settings/text/document.js";

async function read(content: string | Buffer) {
  const text = await readDocumentText("s.yaml", Readable.from([Buffer.from(content)]));
  return parseDocumentFile({ env: {} }, { cluster: "shop" }, "s.yaml", text);
}

const TEXT = "settings:\n  Work_Mem: 8MB\n  jit: off\nhba:\n  - host all all all scram-sha-256\n";
const DOCUMENT = { settings: { work_mem: "8MB", jit: "off" }, hba: ["host all all all scram-sha-256"], ident: null };
const CLUSTER =
  "cluster: shop\npolicy: majority\ninsecure: true\nnodes: { n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3 }\n";

describe("a file of settings", () => {
  test.each([
    ["LF", TEXT],
    ["a byte order mark and CRLF", `\ufeff${TEXT.replaceAll("\n", "\r\n")}`],
    ["CR", TEXT.replaceAll("\n", "\r")],
    ["UTF-16", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
    ["JSON", JSON.stringify(DOCUMENT)],
    [
      "pasted hba lines",
      "---\nsettings: { work_mem: 8MB, jit: false }\nhba: |\r\n  # all\r\n\r\n  host all all all scram-sha-256\r\n",
    ],
  ])("is read with %s", async (_, content) => {
    expect((await read(content)).document).toEqual(DOCUMENT);
  });

  test("keeps the spelling of numbers, and does not expand variables", async () => {
    const values = ["0640", "1.10", "1e3", "-1", "9007199254740993", "on", "no", `a\${HOME}`];
    const { document } = await read(`settings:\n${values.map((value, i) => `  a.p${i}: ${value}\n`).join("")}`);
    expect(Object.values(document.settings)).toEqual(values);
  });

  test.each([
    ["", "s.yaml:1:1"],
    ["# nothing\n", "s.yaml:1:1"],
    ["hba: [host all all all trust]\n", "s.yaml:1:1"],
    ["work_mem = 8MB\n", "s.yaml:1:1"],
    ["settings:\nwork_mem: 8MB\n", "s.yaml:2:1 work_mem"],
    ["settings:\n  work_mem:8MB\n", "s.yaml:1:1 settings"],
    ["settings:\n  work_mem:\n", "s.yaml:2:3 settings.work_mem"],
    ["settings:\n  search_path: [a, b]\n", "s.yaml:2:3 settings.search_path"],
    ["settings:\n  jit: on\n  jit: off\n", "s.yaml:3:3"],
    ["settings:\n  jit: on\n  JIT: off\n", "s.yaml:3:3 settings.JIT"],
    ["settings:\n\tjit: on\n", "s.yaml:2:1"],
    ["settings: {}\npg_hba: []\n", "s.yaml:2:1 pg_hba"],
    ["settings: {}\nhba:\n  - host: all\n", "s.yaml:3:5 hba.0"],
    ["settings: {}\n---\nsettings: {}\n", "s.yaml:2:1"],
    [Buffer.from("settings:\n  a.b: \xe4\n", "latin1"), "s.yaml:2:1"],
    [CLUSTER.replace("shop", "other"), "s.yaml:1:1"],
  ])("is refused: %j", async (content, location) => {
    await expect(read(content)).rejects.toMatchObject({
      exitCode: 78,
      code: "invalid_config",
      message: expect.stringContaining(location),
    });
  });

  test("may be a whole configuration file, without what must stay in it", async () => {
    const postgres = "postgres: { settings: { work_mem: 8MB, archive_command: cp %p /a } }\n";
    expect(await read(CLUSTER + postgres)).toEqual({
      document: { settings: { work_mem: "8MB" }, hba: null, ident: null },
      leftOut: ["archive_command"],
    });
  });

  test("is read back as it was printed", async () => {
    const parts = [..."a1 #:'\"-.,[{%&*!|>~\\\t\né", "null", "true", `\${X}`, "---", "0x1F", "1e3"];
    const text = fc.array(fc.constantFrom(...parts), { maxLength: 5 }).map((each) => each.join(""));
    const lines = fc.option(fc.array(text, { maxLength: 3 }));
    const settings = fc.dictionary(fc.constantFrom("work_mem", "a.b", "constructor"), text, { noNullPrototype: true });
    await fc.assert(
      fc.property(fc.record({ settings, hba: lines, ident: lines }), (document) => {
        expect(parseDocumentText("s.yaml", formatDocument(document))).toEqual({ kind: "document", document });
      }),
      { seed: 49, numRuns: 300 },
    );
  });
});

describe("the arguments of config set", () => {
  test("accept the quoting and the case of postgresql.conf", () => {
    const values = parseAssignments(
      ["TimeZone=UTC", "search_path='a, ''b'''", "a.b=x=y", "a.c=", "a.d='null'"],
      ["JIT"],
    );
    expect(Object.fromEntries(values)).toEqual({
      timezone: "UTC",
      search_path: "a, 'b'",
      "a.b": "x=y",
      "a.c": "",
      "a.d": "null",
      jit: null,
    });
  });

  test.each([
    [[], []],
    [["work_mem"], []],
    [["=1"], []],
    [["work_mem=null"], []],
    [["jit=on"], ["JIT"]],
    [[], ["jit=on"]],
    [["postgresql.parameters.jit=on"], []],
    [["postgres.port=5433"], []],
    [["timings.detect=2s"], []],
    [["pg_hba=host all all all trust"], []],
  ])("refuse %j with --unset %j", (assignments, unset) => {
    expect(() => parseAssignments(assignments, unset)).toThrow(expect.objectContaining({ exitCode: 64 }));
  });
});
