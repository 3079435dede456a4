/** Finds the indexes that can miss rows in the new version, because it classifies or converts characters differently. */
import type { Instance } from "../../../../postgres/server/instance.js";
import { traitsOf } from "../../../../postgres/versions.js";
import type { AffectedIndex } from "../../schema.js";
import type { Build } from "../files/build.js";
import { inDatabase } from "../inventory.js";

/** $1: text search begins to follow the default provider. $2: the lines of pg_upgrade's report for this database. */
const AFFECTED_INDEXES = String.raw`
  select current_database() as database, nspname as schema, relname as name,
         case when is_text_search then 'text_search' else 'unicode' end as reason
    from pg_index join pg_class c on c.oid = indexrelid join pg_namespace n on n.oid = relnamespace,
         lateral (select $1 and (select datlocprovider <> 'c' from pg_database where datname = current_database())
                     and (exists (select from pg_opclass o join pg_type t on t.oid = opcintype
                                   where o.oid = any (indclass::oid[])
                                     and (typname = 'tsvector' or opcname ~ '^gi(n|st)_(trgm|_?ltree)_ops$'))
                          or concat(indexprs, indpred) ~ (':funcresulttype ' || 'tsvector'::regtype::oid || ' '))
                         as is_text_search) s
   where relkind = 'i' and relpersistence <> 't'
     and (is_text_search or strpos($2, E'\n  (oid=' || indexrelid || ') ') > 0)
   order by nspname, relname`;

export async function findAffectedIndexes(
  live: Instance,
  { old, next, inventory }: Build,
  warnings: readonly string[],
) {
  const changesTextSearch = traitsOf(next.binaries.major).builtinLocale && !traitsOf(old.binaries.major).builtinLocale;
  const sections = warnings.filter((text) => text.includes("Unicode")).flatMap((text) => text.split("\nIn database: "));
  const indexes: AffectedIndex[] = [];
  for (const database of inventory.databaseNames) {
    const listed = sections.filter((section) => section.startsWith(`${database}\n`));
    const values = [changesTextSearch, `${listed.join("\n")}\n`];
    indexes.push(
      ...(await inDatabase(live, database, (session) => session.query<AffectedIndex>(AFFECTED_INDEXES, values))),
    );
  }
  return indexes;
}
