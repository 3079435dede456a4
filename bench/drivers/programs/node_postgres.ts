import { readFileSync } from "node:fs";
import pg from "pg";
import { serve } from "./serve.js";

const settings = readFileSync(process.argv[2] ?? "", "utf8");
const createPool = (): pg.Pool => new Function("pg", `${settings}; return pool;`)(pg);
const shared = createPool();

serve(async (isNew, sql, value) => {
  const pool = isNew ? createPool() : shared;
  try {
    return (await pool.query(sql, [value])).rows.length;
  } finally {
    if (isNew) await pool.end();
  }
});
