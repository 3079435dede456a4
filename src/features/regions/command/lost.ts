import type { Command } from "commander";
import { type Output, stderrLines, writeLines } from "../../../admin/context.js";
import { EXIT } from "../../../admin/errors.js";
import { addCommonOptions, type CommonOptions } from "../../../cli/arguments/options.js";
import { invalidOption } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { withBackpressure } from "../../../cli/output/stream_output.js";
import { openCluster } from "../../../cli/query.js";
import { formatLostRow, formatLostSummary, formatLostTransaction, TRANSACTIONS_HEAD } from "../text.js";
import { findLost, type Lost } from "./lost/lost.js";

const EXAMPLES = `
Examples:
  quorate lost -c quorate.yaml                  summarize and list the discarded transactions
  quorate lost --rows -o json -c quorate.yaml   also print the rows that they inserted or updated

Run this after quorate give-up, once the force-removed nodes are running and connected again. Each of them copies its
WAL from the branch point, with the report, to the directory lost in its data_dir. Nothing removes that directory, so
the command also works after quorate rejoin. Deleted rows are counted, but not printed.

Exit codes: 0 the list is complete, 1 it may be incomplete (see the output), 3 no leader responded.`;

interface LostOptions extends CommonOptions {
  readonly rows?: boolean;
  readonly term?: string;
}

export function registerLost(program: Command, context: CliContext): void {
  const command = program
    .command("lost")
    .description("list the commits that a forced removal discarded, and save their WAL")
    .option("--rows", "print the last version of each row that the transactions inserted or updated")
    .option("--term <number>", "select the forced removal of this term (default: the latest)")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, "node whose certificate to use").action((options: LostOptions) => run(context, options));
}

async function run(context: CliContext, options: LostOptions): Promise<void> {
  if (options.term !== undefined && !/^\d{1,10}$/.test(options.term))
    throw invalidOption("--term", options.term, "a number");
  const { config, tls } = await openCluster(context, options);
  const term = options.term === undefined ? null : Number(options.term);
  const onProgress = stderrLines(context);
  const lost = await findLost({ config, tls }, { term, rows: options.rows === true, onProgress });
  let unread = 0;
  async function* counted(rows: NonNullable<Lost["rows"]>) {
    for await (const row of rows) {
      unread += Number(row.values === null);
      yield row;
    }
  }
  const print = options.output === "json" ? printJson : printText;
  const { stdout } = context;
  await print(stdout, {
    head: lost.head,
    transactions: withBackpressure(stdout, lost.transactions),
    rows: lost.rows === null ? null : withBackpressure(stdout, counted(lost.rows)),
  });
  if (unread > 0) onProgress(`some rows could not be read; entries with the reason in place of values: ${unread}`);
  context.exitWith(lost.head.complete && unread === 0 ? EXIT.done : EXIT.failed);
}

async function printText(out: Output, { head, transactions, rows }: Lost): Promise<void> {
  writeLines(out, formatLostSummary(head));
  if (head.summary.transactions === 0) return;
  writeLines(out, `\n${TRANSACTIONS_HEAD}`);
  for await (const transaction of transactions) writeLines(out, formatLostTransaction(transaction));
  if (rows === null) return;
  writeLines(out, "\nrows, by XID, database and table:");
  for await (const row of rows) writeLines(out, formatLostRow(row));
}

/** One document, with each list item on a line of its own. */
async function printJson(out: Output, { head, transactions, rows }: Lost): Promise<void> {
  const list = async (name: string, items: AsyncIterable<unknown>) => {
    let separator = "";
    out.write(`,\n  "${name}": [`);
    for await (const item of items) {
      out.write(`${separator}\n    ${JSON.stringify(item)}`);
      separator = ",";
    }
    out.write("\n  ]");
  };
  out.write(JSON.stringify(head, null, 2).slice(0, -"\n}".length));
  await list("transactions", transactions);
  if (rows !== null) await list("rows", rows);
  out.write("\n}\n");
}
