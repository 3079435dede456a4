/**
 * Reads the table of contents of a `pg_dump --format=custom` archive. Each field is stored with its length, so no name
 * or comment can move the bounds of an entry. `pg_restore --list` is no substitute: it omits the SQL, and its names and
 * owners are ambiguous.
 */

import { SUPPORTED_MAJORS } from "../../../../postgres/versions.js";
import { MigrationRefused } from "../error.js";

export interface ArchiveEntry {
  readonly id: number;
  /** The object's catalog and OID in the dumped database. Both are 0 for what is not an object, such as a comment. */
  readonly catalog: string;
  readonly oid: string;
  /** As pg_dump calls it: `TABLE`, `FK CONSTRAINT`, `ACL`. */
  readonly type: string;
  readonly name: string;
  /** This and the following strings are empty if they do not apply. */
  readonly schema: string;
  readonly owner: string;
  readonly sql: string;
  readonly dropSql: string;
  readonly tablespace: string;
  readonly accessMethod: string;
  readonly relkind: string;
  readonly dependencies: readonly number[];
}

/** Minor versions of the format: PostgreSQL 15 writes 1.14, 16 writes 1.15, and 17 and 18 write 1.16. */
const [OLDEST, COMPRESSION_AS_BYTE, WITH_RELKIND, NEWEST] = [14, 15, 16, 16];
const CUSTOM_FORMAT = 1;
const TIMESTAMP_FIELDS = 7;

/**
 * @throws MigrationRefused unless the whole archive was understood: an unread entry must not count as an absent one.
 */
export function readArchive(archive: Buffer): readonly ArchiveEntry[] {
  let position = 0;
  const bytes = (length: number): Buffer => {
    position += length;
    if (position > archive.length) throw unreadable("The archive is truncated");
    return archive.subarray(position - length, position);
  };
  if (bytes(5).toString() !== "PGDMP") throw unreadable("The output is not an archive");
  const [major, minor = 0, , intSize = 0, offsetSize = 0, format] = bytes(6);
  if (major !== 1 || minor < OLDEST || minor > NEWEST || format !== CUSTOM_FORMAT)
    throw unreadable(`Archive version ${major}.${minor} is not supported`);
  const integer = (): number => (bytes(1)[0] === 0 ? 1 : -1) * bytes(intSize).readUIntLE(0, intSize);
  const nullable = (): string | null => {
    const length = integer();
    return length < 0 ? null : bytes(length).toString("utf8");
  };
  const string = (): string => nullable() ?? "";

  bytes(minor >= COMPRESSION_AS_BYTE ? 1 : 1 + intSize);
  bytes(TIMESTAMP_FIELDS * (1 + intSize));
  for (const _ of ["database", "server version", "pg_dump version"]) string();
  const entries = Array.from({ length: integer() }, (): ArchiveEntry => {
    const [id, _hasData, catalog, oid, name, type] = [integer(), integer(), string(), string(), string(), string()];
    const [_section, sql, dropSql, _copySql] = [integer(), string(), string(), string()];
    const [schema, tablespace, accessMethod] = [string(), string(), string()];
    const kind = minor >= WITH_RELKIND ? integer() : 0;
    const [owner, _withOids] = [string(), string()];
    const dependencies: number[] = [];
    for (let next = nullable(); next !== null; next = nullable()) dependencies.push(Number(next));
    // The offset of the entry's data, of which a schema-only dump has none.
    bytes(1 + offsetSize);
    const relkind = kind === 0 ? "" : String.fromCharCode(kind);
    return {
      id,
      catalog,
      oid,
      type,
      name,
      schema,
      owner,
      sql,
      dropSql,
      tablespace,
      accessMethod,
      relkind,
      dependencies,
    };
  });
  if (position !== archive.length) throw unreadable("The archive continues after its table of contents");
  return entries;
}

function unreadable(detail: string): MigrationRefused {
  return new MigrationRefused(
    `could not read the output of pg_dump. ${detail}`,
    `use the pg_dump of PostgreSQL ${SUPPORTED_MAJORS}`,
    "dump_unreadable",
  );
}
