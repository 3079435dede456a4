import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import type { Change, Table, Transaction } from "../../../../src/features/feed/api.js";
import { beginLine, ChangeLines, commitLine, FeedOutput } from "../../../../src/features/feed/command/output.js";
import { registerFeed } from "../../../../src/features/feed/command.js";
import { feedLineShape } from "../../../../src/features/feed/schema.js";
import { cli, errorCode } from "../../cli/cli_run.js";

const terminal = {
  isTty: false,
  size: () => ({ columns: 80, rows: 24 }),
  ready: () => true,
  onResize: () => () => undefined,
  onStop: () => () => undefined,
};

function run(...argv: readonly string[]) {
  const dependencies = {
    stdin: new PassThrough(),
    stdout: new PassThrough(),
    stderr: new PassThrough(),
    terminal,
    abandonReader: () => undefined,
  };
  return cli(["feed", ...argv], [registerFeed(dependencies)]);
}

const TABLE: Table = {
  schema: "public",
  name: "orders",
  columns: [
    { name: "id", type: 23, key: true },
    { name: "note", type: 25, key: false },
  ],
};

test("every line matches the schema, and a table is described again only when its columns change", () => {
  const transaction: Transaction = {
    lsn: "0/1A2B3C8",
    snapshot: false,
    committedAt: new Date(0),
    changes: (async function* () {})(),
    ack: () => undefined,
  };
  const changes: readonly Change[] = [
    { kind: "insert", table: TABLE, row: { id: "1", note: null } },
    { kind: "update", table: TABLE, key: { id: "1" }, row: { id: "2" }, unchanged: ["note"] },
    { kind: "delete", table: { ...TABLE, columns: TABLE.columns.slice(0, 1) }, key: { id: "2" } },
    { kind: "delete", table: { ...TABLE, columns: TABLE.columns.slice(0, 1) }, key: { id: "3" } },
    { kind: "truncate", tables: [TABLE], cascade: false, restartIdentity: true },
  ];
  const writer = new ChangeLines();
  const text = [beginLine(transaction), ...changes.map((change) => writer.of(change)), commitLine(transaction)].join(
    "",
  );
  const lines = text.trimEnd().split("\n");
  const kinds = lines.map((line) => feedLineShape.parse(JSON.parse(line)).kind);
  expect(kinds).toEqual(["begin", "table", "insert", "update", "table", "delete", "delete", "truncate", "commit"]);
  expect(JSON.parse(lines[3] ?? "")).toEqual({
    kind: "update",
    schema: "public",
    table: "orders",
    key: { id: "1" },
    row: { id: "2" },
    unchanged: ["note"],
  });
});

test("--ack is required if stdout is not a terminal", async () => {
  const { code, stderr } = await run("shop", "--uri", "postgresql://db/shop");
  expect([code, errorCode({ stderr })]).toEqual([64, "ack_mode_required"]);
  expect(stderr).toContain("--ack stdin");
});

test("invalid options are rejected before connecting", async () => {
  const uri = ["--uri", "postgresql://db/shop", "--ack", "written"];
  expect(await run("shop", ...uri, "--slot", "quorate_x")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("slot"),
  });
  expect(await run("shop", ...uri, "--after", "17")).toMatchObject({ code: 1, stderr: expect.stringContaining("LSN") });
  expect(await run("shop", ...uri, "--now", "--snapshot")).toMatchObject({ code: 64 });
  // -d would be ignored together with --uri.
  expect(await run("shop", ...uri, "-d", "shop")).toMatchObject({ code: 64 });
});

test("control characters are escaped on a terminal without changing the JSON value", async () => {
  const line = `${JSON.stringify({ note: "\u009b2J \u00e9" })}\n`;
  const printed = async (isTTY: boolean) => {
    const stdout = Object.assign(new PassThrough(), { isTTY });
    const { signal } = new AbortController();
    const output = new FeedOutput({ stdout, written: () => undefined, failed: () => undefined, signal });
    void output.write(line);
    await output.end();
    return String(stdout.read());
  };
  expect(await printed(false)).toBe(line);
  expect(await printed(true)).toBe('{"note":"\\u009b2J \u00e9"}\n');
});
