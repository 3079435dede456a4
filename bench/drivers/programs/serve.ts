import { createInterface } from "node:readline";

/** Answers the requests of `Application`. `execute` returns the number of rows. */
export function serve(execute: (isNew: boolean, sql: string, value: string) => Promise<number>): void {
  createInterface(process.stdin)
    .on("line", (line) => {
      const [id = "", connection, sql = ""] = line.split("\t");
      const reply = (text: string) => process.stdout.write(`${id}\t${text}\n`);
      execute(connection === "new", sql, id).then(
        (rows) => reply(String(rows)),
        (error: unknown) => reply(JSON.stringify(String(error))),
      );
    })
    .on("close", () => process.exit());
}
