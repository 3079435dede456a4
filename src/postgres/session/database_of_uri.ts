import type { Client } from "pg";

/**
 * Decodes the database name of a URI, in which `pg` leaves `=`, `,` and some other characters percent-encoded. Call it
 * before `connect`.
 */
export function setDatabaseFromUri(client: Client, uri: string): void {
  const name = /^\w+:\/\/[^/?]*\/([^?]+)/.exec(uri)?.[1];
  if (name === undefined) return;
  const { connectionParameters } = client as Client & { readonly connectionParameters: { database: string | null } };
  connectionParameters.database = decodeURIComponent(name);
}
