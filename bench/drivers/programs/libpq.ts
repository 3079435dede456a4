import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { serve } from "./serve.js";

const [psql = "", settingsFile = ""] = process.argv.slice(2);
const uri = readFileSync(settingsFile, "utf8").trim();

/** One psql process, which exits at its first error. */
function connect() {
  const child = spawn(psql, ["-XAtq", "-v", "ON_ERROR_STOP=1", "-o", "/dev/null", uri]);
  const errors = text(child.stderr);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  child.stdin.on("error", () => child.kill());
  return {
    close: () => child.stdin.end(),
    async query(sql: string): Promise<number> {
      child.stdin.write(`${sql};\n\\echo :ROW_COUNT\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error(await errors);
      return Number(value);
    },
  };
}

const idle: ReturnType<typeof connect>[] = [];

serve(async (isNew, sql, value) => {
  const session = (isNew ? undefined : idle.pop()) ?? connect();
  const rows = await session.query(sql.replace("$1", `'${value}'`));
  if (isNew) session.close();
  else idle.push(session);
  return rows;
});
