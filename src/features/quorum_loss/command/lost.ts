import { type Output, stderrLines, writeLines } from "../../../admin_client/context.js";
import { EXIT } from "../../../admin_client/errors.js";
import type { CommonOptions } from "../../../cli/arguments/options.js";
import { invalidOption } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { withBackpressure } from "../../../cli/output/stream_output.js";
import { openCluster } from "../../../cli/query.js";
import { formatLostRow, formatLostSummary, formatLostTransaction, TRANSACTIONS_HEAD } from "../text.js";
import { findLost, type Lost } from "./lost/lost.js";

export interface LostOptions extends CommonOptions {
  readonly rows?: boolean;
  readonly term?: string;
}

export async function runLost(context: CliContext, options: LostOptions): Promise<void> {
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
