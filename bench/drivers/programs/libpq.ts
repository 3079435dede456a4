import { readFileSync } from "node:fs";
import { openPsql, type PsqlSession } from "../../psql_session.js";
import { serve } from "./serve.js";

const [psql = "", settingsFile = ""] = process.argv.slice(2);
const uri = readFileSync(settingsFile, "utf8").trim();

const idle: PsqlSession[] = [];

serve(async (isNew, sql, value) => {
  const session = (isNew ? undefined : idle.pop()) ?? openPsql(psql, uri);
  const rows = await session.query(sql.replace("$1", `'${value}'`));
  if (isNew) session.close();
  else idle.push(session);
  return rows;
});
