import type { Act } from "../act.js";
import { ADMINISTRATOR, DATABASE } from "../cluster.js";
import { runStatements } from "../statements.js";

interface Change {
  readonly name: string;
  readonly kind?: Act["kind"];
  readonly does: string;
  readonly statements: readonly string[];
  /** Defaults to the application's database. */
  readonly database?: string;
  /** A query that must return `true` on the leader, before and after the failover. */
  readonly proof: string;
}

const CHANGES: readonly Change[] = [
  {
    name: "vacuum-full",
    does: "rewrites a table with VACUUM FULL",
    statements: ["update orders set what = what || '.' where id % 3 = 0", "vacuum full orders"],
    proof: "select count(*) = 50000 from orders",
  },
  {
    name: "index-concurrently",
    does: "replaces an index with CREATE INDEX CONCURRENTLY",
    statements: [
      "drop index concurrently if exists by_customer",
      "create index concurrently by_customer on orders (customer)",
    ],
    proof: "select indisvalid from pg_index where indexrelid = 'by_customer'::regclass",
  },
  {
    name: "migration",
    does: "runs a schema migration that rewrites a table under an exclusive lock",
    statements: [
      "begin",
      "lock table orders in access exclusive mode",
      "alter table orders drop column if exists price",
      "alter table orders add column price numeric not null default random()",
      "alter table orders alter customer type bigint",
      "commit",
    ],
    proof: "select count(price) = 50000 from orders",
  },
  {
    name: "big-load",
    does: "bulk loads a large table",
    statements: [
      "drop table if exists measured",
      "create table measured as select g as id, md5(g::text) as what from generate_series(1, 400000) g",
    ],
    proof: "select count(*) = 400000 from measured",
  },
  {
    name: "extension",
    does: "installs an extension",
    statements: ["drop extension if exists btree_gin", "create extension btree_gin"],
    proof: "select count(*) = 1 from pg_extension where extname = 'btree_gin'",
  },
  {
    name: "spring-cleaning",
    does: "rewrites and reindexes all tables in the database postgres",
    statements: ["vacuum full", "reindex database postgres"],
    database: "postgres",
    proof: "select count(*) > 0 from quorate.current_ruleset",
  },
  {
    name: "tablespace",
    kind: 4,
    does: "moves a table to its own tablespace",
    statements: [
      "set allow_in_place_tablespaces = on",
      "drop table if exists old_orders",
      "drop tablespace if exists archive",
      "create tablespace archive location ''",
      "create table old_orders tablespace archive as select * from orders where id <= 10000",
    ],
    proof: "select count(*) = 10000 from old_orders",
  },
];

/** Schema and data changes that use only SQL. */
export const SCHEMA: readonly Act[] = CHANGES.map(
  ({ name, kind = 5, does, statements, database = DATABASE, proof }) => ({
    name,
    kind,
    does,
    async play({ cluster }) {
      const login = { ...ADMINISTRATOR, database };
      const ask = async (...texts: readonly string[]) => {
        const leader = await cluster.settled("a leader for a statement");
        return cluster.sql(leader, login, (client) => runStatements(client, texts));
      };
      await ask(...statements);
      return {
        async holds(moment) {
          if ((await ask(proof)) !== "true") throw new Error(`check failed ${moment}: ${proof}`);
        },
      };
    },
  }),
);
