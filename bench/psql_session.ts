import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

export interface PsqlSession {
  /** Resolves with the number of rows. */
  query(sql: string): Promise<number>;
  close(): void;
  /** Also ends a pending query, without sending a cancel request. */
  kill(): void;
}

/** One psql process, which exits at its first error. */
export function openPsql(psql: string, uri: string): PsqlSession {
  const child = spawn(psql, ["-XAtq", "-v", "ON_ERROR_STOP=1", "-o", "/dev/null", uri]);
  const errors = text(child.stderr);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  child.stdin.on("error", () => child.kill());
  return {
    close: () => child.stdin.end(),
    kill: () => child.kill("SIGKILL"),
    async query(sql) {
      child.stdin.write(`${sql};\n\\echo :ROW_COUNT\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error(await errors);
      return Number(value);
    },
  };
}
