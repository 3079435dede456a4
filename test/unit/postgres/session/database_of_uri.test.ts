import { Client } from "pg";
import { expect, test } from "vitest";
import { setDatabaseFromUri } from "../../../../src/postgres/session/database_of_uri.js";

test.each(["shop", "a=b", "a,b", "50%", "a?b#c", "a/b", "日本語", "%3D"])(
  "connects to the database %s given in a URI",
  (name) => {
    const uri = `postgresql://app:secret@127.0.0.1:5432/${encodeURIComponent(name)}?application_name=x`;
    const client = new Client({ connectionString: uri });
    setDatabaseFromUri(client, uri);
    // The database name in the startup packet.
    const { database } = (client as unknown as { getStartupConf(): { readonly database: string } }).getStartupConf();
    expect(database).toBe(name);
  },
);

test("leaves the client unchanged for a URI without a database", () => {
  const uri = "postgresql://app@127.0.0.1:5432/?application_name=x";
  const client = new Client({ connectionString: uri });
  const before = client.database;
  setDatabaseFromUri(client, uri);
  expect(client.database).toBe(before);
});
