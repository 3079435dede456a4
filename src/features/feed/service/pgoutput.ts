/**
 * Decodes pgoutput messages: https://www.postgresql.org/docs/current/protocol-logicalrep-message-formats.html
 *
 * `pg-logical-replication` parses the metadata messages. Rows are parsed here, because the package converts values to
 * JavaScript numbers and dates, which loses precision, and strips byte order marks.
 */
import { PgoutputPlugin } from "pg-logical-replication";
import { type Lsn, parseLsn } from "../../../core/wal/lsn.js";
import type { Change, Row, Table } from "../api.js";

export type Message =
  { readonly kind: "begin"; readonly lsn: Lsn; readonly committedAt: Date } | Change | { readonly kind: "commit" };

const UNKNOWN: Table = { schema: "", name: "", columns: [] };

interface Tuple {
  readonly row: Record<string, string | null>;
  readonly unchanged: string[];
  /** Offset of the next part of the message. */
  readonly end: number;
}

export class Decoder {
  readonly #plugin = new PgoutputPlugin({ protoVersion: 1, publicationNames: [] });
  readonly #tables = new Map<number, Table>();

  /** Returns null for a message that carries no change. @param data valid only during this call. */
  decode(data: Buffer): Message | null {
    switch (data[0]) {
      case 0x49 /* I */:
        {
          const table = this.#table(data.readUInt32BE(1));
          return { kind: "insert", table, row: readTuple(data, 6, table).row };
        }
      case 0x55 /* U */:
        return this.#update(data);
      case 0x44 /* D */:
        {
          const table = this.#table(data.readUInt32BE(1));
          return { kind: "delete", table, key: keyOf(table, readTuple(data, 6, table).row) };
        }
      default:
        return this.#decodeMetadata(data);
    }
  }

  #update(data: Buffer): Message {
    const table = this.#table(data.readUInt32BE(1));
    // K: the old key, if it has changed. O: the whole old row, with REPLICA IDENTITY FULL.
    const before = data[5] === 0x4e /* N */ ? null : readTuple(data, 6, table);
    const { row, unchanged } = readTuple(data, before === null ? 6 : before.end + 1, table);
    const key = keyOf(table, before?.row ?? row);
    if (before === null || data[5] === 0x4b /* K */) return { kind: "update", table, row, key, unchanged };
    for (const name of unchanged) row[name] = before.row[name] ?? null;
    return { kind: "update", table, row, key, unchanged: [] };
  }

  #decodeMetadata(data: Buffer): Message | null {
    const message = this.#plugin.parse(data);
    switch (message.tag) {
      case "begin":
        return {
          kind: "begin",
          lsn: parseLsn(message.commitLsn ?? ""),
          committedAt: new Date(Number(BigInt(String(message.commitTime)) / 1000n)),
        };
      case "commit":
        return { kind: "commit" };
      case "relation": {
        const { schema, name, columns } = message;
        const table = {
          schema,
          name,
          columns: columns.map((c) => ({ name: c.name, type: c.typeOid >>> 0, key: (c.flags & 1) === 1 })),
        };
        // PostgreSQL resends the Relation message after a change to any table. Keep the object if it is unchanged.
        const id = message.relationOid >>> 0;
        if (JSON.stringify(this.#tables.get(id)) !== JSON.stringify(table)) this.#tables.set(id, table);
        return null;
      }
      case "truncate":
        return {
          kind: "truncate",
          tables: message.relations.map(({ relationOid }) => this.#table(relationOid >>> 0)),
          cascade: message.cascade,
          restartIdentity: message.restartIdentity,
        };
      default:
        return null;
    }
  }

  #table(id: number): Table {
    const table = this.#tables.get(id);
    if (table === undefined) throw new Error(`received a row for relation ${id} without a preceding Relation message`);
    return table;
  }
}

function keyOf({ columns }: Table, row: Row): Row {
  const key: Record<string, string | null> = Object.create(null);
  for (const { name, key: isKey } of columns) if (isKey) key[name] = row[name] ?? null;
  return key;
}

function readTuple(data: Buffer, start: number, { columns }: Table = UNKNOWN): Tuple {
  // A column may be called `__proto__`.
  const row: Record<string, string | null> = Object.create(null);
  const unchanged: string[] = [];
  const count = data.readUInt16BE(start);
  let offset = start + 2;
  for (let i = 0; i < count; i += 1) {
    const name = columns[i]?.name ?? "";
    const kind = data[offset];
    offset += 1;
    if (kind === 0x74 /* t */) {
      const end = offset + 4 + data.readInt32BE(offset);
      row[name] = data.toString("utf8", offset + 4, end);
      offset = end;
    } else if (kind === 0x6e /* n */) row[name] = null;
    else if (kind === 0x75 /* u */) unchanged.push(name);
    else throw new Error(`unrecognized column value kind ${kind} in pgoutput message`);
  }
  return { row, unchanged, end: offset };
}
