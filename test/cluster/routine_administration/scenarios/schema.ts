import { ADMINISTRATOR, DATABASE } from "../cluster.js";
import type { Scenario } from "../scenario.js";
import { runStatements } from "../statements.js";

interface Change {
  readonly name: string;
  readonly kind?: Scenario["kind"];
  readonly description: string;
  readonly statements: readonly string[];
  /** Defaults to the application's database. */
  readonly database?: string;
  /** A query that must return `true` on the leader, before and after the failover. */
  readonly checkQuery: string;
}

const CHANGES: readonly Change[] = [
  {
    name: "vacuum-full",
    description: "rewrites a table with VACUUM FULL",
    statements: ["update orders set what = what || '.' where id % 3 = 0", "vacuum full orders"],
    checkQuery: "select count(*) = 50000 from orders",
  },
  {
    name: "index-concurrently",
    description: "replaces an index with CREATE INDEX CONCURRENTLY",
    statements: [
      "drop index concurrently if exists by_customer",
      "create index concurrently by_customer on orders (customer)",
    ],
    checkQuery: "select indisvalid from pg_index where indexrelid = 'by_customer'::regclass",
  },
  {
    name: "migration",
    description: "runs a schema migration that rewrites a table under an exclusive lock",
    statements: [
      "begin",
      "lock table orders in access exclusive mode",
      "alter table orders drop column if exists price",
      "alter table orders add column price numeric not null default random()",
      "alter table orders alter customer type bigint",
      "commit",
    ],
    checkQuery: "select count(price) = 50000 from orders",
  },
  {
    name: "big-load",
    description: "bulk loads a large table",
    statements: [
      "drop table if exists measured",
      "create table measured as select g as id, md5(g::text) as what from generate_series(1, 400000) g",
    ],
    checkQuery: "select count(*) = 400000 from measured",
  },
  {
    name: "extension",
    description: "installs an extension",
    statements: ["drop extension if exists btree_gin", "create extension btree_gin"],
    checkQuery: "select count(*) = 1 from pg_extension where extname = 'btree_gin'",
  },
  {
    name: "objects-dropped",
    description: "rewrites and reindexes all tables in the database postgres",
    statements: ["vacuum full", "reindex database postgres"],
    database: "postgres",
    checkQuery: "select count(*) > 0 from quorate.current_ruleset",
  },
  {
    name: "tablespace",
    kind: 4,
    description: "moves a table to its own tablespace",
    statements: [
      "set allow_in_place_tablespaces = on",
      "drop table if exists old_orders",
      "drop tablespace if exists archive",
      "create tablespace archive location ''",
      "create table old_orders tablespace archive as select * from orders where id <= 10000",
    ],
    checkQuery: "select count(*) = 10000 from old_orders",
  },
];

/** Schema and data changes that use only SQL. */
export const SCHEMA: readonly Scenario[] = CHANGES.map(
  ({ name, kind = 5, description, statements, database = DATABASE, checkQuery }) => ({
    name,
    kind,
    description,
    async run({ cluster }) {
      const login = { ...ADMINISTRATOR, database };
      const execute = async (...texts: readonly string[]) => {
        const leader = await cluster.waitUntilSettled("a leader for a statement");
        return cluster.sql(leader, login, (client) => runStatements(client, texts));
      };
      await execute(...statements);
      return {
        async verify(moment) {
          if ((await execute(checkQuery)) !== "true") throw new Error(`check failed ${moment}: ${checkQuery}`);
        },
      };
    },
  }),
);
