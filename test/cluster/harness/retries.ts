/** A client's way of retrying a write after its commit was cancelled. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Client } from "pg";

export type PlaceOrder = (client: Client, id: string, item: string) => Promise<unknown>;

const DOCS = join(import.meta.dirname, "..", "..", "..", "docs");

/** Returns the first capture group of the pattern in a manual page. */
async function fromPage(page: string, pattern: RegExp): Promise<string> {
  const text = pattern.exec(await readFile(join(DOCS, page), "utf8"))?.[1];
  if (text === undefined) throw new Error(`could not find ${pattern} in docs/${page}`);
  return text;
}

/** A key without the commit guard, as docs/connecting/connection-strings.md#safe-retries describes it. */
export async function documentedRecipe(): Promise<PlaceOrder> {
  const barrier = await fromPage("connecting/connection-strings.md", /the barrier `(.*?)`/);
  const sql = `with placed as (insert into orders values ($1, $2) on conflict (id) do nothing) ${barrier}`;
  return async (client, id, item) => {
    const codes: unknown[] = [];
    const onNotice = ({ code }: { code: string | undefined }) => codes.push(code);
    client.on("notice", onNotice);
    await client.query(sql, [id, item]).finally(() => client.off("notice", onNotice));
    if (codes.includes("01000")) throw new Error("the commit was cancelled");
  };
}

/** The statement that the example in docs/connecting/application-tests.md retries. */
export async function documentedStatement(): Promise<PlaceOrder> {
  const sql = await fromPage("connecting/application-tests.md", /const PLACE_ORDER = `(.*?)`;/s);
  return (client, id, item) => client.query(sql, [id, item]);
}

export const withoutBarrier: PlaceOrder = (client, id, item) =>
  client.query("insert into orders values ($1, $2) on conflict (id) do nothing", [id, item]);
