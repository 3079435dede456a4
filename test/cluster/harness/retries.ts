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

/** The function from docs/connecting/connection-strings.md#safe-retries, verbatim. */
export async function documentedRecipe(): Promise<PlaceOrder> {
  const code = await fromPage("connecting/connection-strings.md", /## Safe retries\n.*?```js\n(.*?)```/s);
  return new Function(`${code}; return placeOrder;`)() as PlaceOrder;
}

/** The statement that the example in docs/connecting/application-tests.md retries. */
export async function documentedStatement(): Promise<PlaceOrder> {
  const sql = await fromPage("connecting/application-tests.md", /const PLACE_ORDER = `(.*?)`;/s);
  return (client, id, item) => client.query(sql, [id, item]);
}

export const withoutBarrier: PlaceOrder = (client, id, item) =>
  client.query("insert into orders values ($1, $2) on conflict (id) do nothing", [id, item]);
