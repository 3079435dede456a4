/** Finds the names of relations. Only system catalogs are queried. */
import { hasCode } from "../../../../platform/errors.js";
import { DATABASE_REFUSED } from "../../../../postgres/session/local_connector.js";
import type { SqlRunner } from "../../../../postgres/session/runner.js";

/** Runs `use` in a superuser session on the database. */
export type WithDatabase = <T>(database: string, use: (session: SqlRunner) => Promise<T>) => Promise<T>;

export type Relation = {
  readonly oid: number;
  /** Null for a relation without storage. */
  readonly filenode: number | null;
  /** Qualified with the schema, and quoted as needed. */
  readonly name: string;
  /** pg_class.relkind */
  readonly kind: string;
  readonly partition_of: string | null;
};

export interface DatabaseRelations {
  readonly oid: number;
  readonly name: string;
  readonly relations: Relation[];
}

/** OIDs and relfilenodes in one database. */
export interface WantedRelations {
  readonly database: number;
  readonly numbers: readonly number[];
}

const RELATIONS = `
  select c.oid, pg_relation_filenode(c.oid) as filenode, c.oid::regclass::text as name, c.relkind::text as kind,
         case when c.relispartition then pg_partition_root(c.oid)::text end as partition_of
    from pg_class c
   where c.oid = any($1::oid[]) or pg_relation_filenode(c.oid) = any($1::oid[])`;

/** Omits dropped databases. A database that allows no connections has no relations. */
export async function findRelations(
  withDatabase: WithDatabase,
  wanted: readonly WantedRelations[],
): Promise<DatabaseRelations[]> {
  const databases = await withDatabase("postgres", (session) =>
    session.query<{ oid: number; name: string }>("select oid, datname as name from pg_database"),
  );
  const found: DatabaseRelations[] = [];
  for (const { oid, name } of databases) {
    const numbers = wanted.find(({ database }) => database === oid)?.numbers;
    if (numbers === undefined) continue;
    const relations = await withDatabase(name, (session) => session.query<Relation>(RELATIONS, [numbers])).catch(
      (error: unknown) => {
        if (error instanceof Error && hasCode(error.cause, ...DATABASE_REFUSED)) return [];
        throw error;
      },
    );
    found.push({ oid, name, relations });
  }
  return found;
}

/** The relations at the end of a node's WAL, and those that it has dropped or rewritten since the branch point. */
export class Catalog {
  private readonly databases = new Map<number, string>();
  private readonly oids = new Map<string, Relation>();
  private readonly files = new Map<string, Relation>();
  private readonly present = new Set<Relation>();

  /** @param earlier relations from the cluster's catalogs, which still have the files of the branch point. */
  constructor(local: readonly DatabaseRelations[], earlier: readonly DatabaseRelations[] = []) {
    for (const database of [...local, ...earlier]) {
      if (!this.databases.has(database.oid)) this.databases.set(database.oid, database.name);
      for (const relation of database.relations) {
        const [key, fileKey] = [`${database.oid}/${relation.oid}`, `${database.oid}/${relation.filenode}`];
        const known = this.oids.get(key) ?? relation;
        this.oids.set(key, known);
        if (!this.files.has(fileKey)) this.files.set(fileKey, known);
        if (local.includes(database)) this.present.add(relation);
      }
    }
  }

  databaseName(oid: number): string | null {
    return this.databases.get(oid) ?? null;
  }

  byOid(database: number, oid: number): Relation | undefined {
    return this.oids.get(`${database}/${oid}`);
  }

  /** The first file of a relation is named after its OID. */
  byFile(database: number, filenode: number): Relation | undefined {
    return this.files.get(`${database}/${filenode}`) ?? this.byOid(database, filenode);
  }

  addFile(database: number, filenode: number, relation: Relation): void {
    this.files.set(`${database}/${filenode}`, relation);
  }

  /** Whether the node's data still has the relation. */
  has(relation: Relation): boolean {
    return this.present.has(relation);
  }
}
