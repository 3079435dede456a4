import { expect, test } from "vitest";
import {
  parseCsvLog,
  parseJsonLog,
  parseTextLog,
} from "../../../../../src/features/migration/service/replication/server_log.js";
import { attemptsIn } from "../../../../../src/features/migration/service/replication/worker_failure.js";

const SUBSCRIPTION = "quorate_move_7";
const STARTED = `logical replication apply worker for subscription "${SUBSCRIPTION}" has started`;
const ERROR = {
  severity: "ERROR",
  message: 'duplicate key value violates unique constraint "t_pkey"',
  detail: "Key (id)=(1, 2) already exists.",
  context: 'processing remote data for replication origin "pg_16400", finished at 0/1A',
};

const textLog = (prefix: string) =>
  [
    "ne that was cut",
    `${prefix}LOG:  ${STARTED}`,
    `${prefix}ERROR:  ${ERROR.message}`,
    `${prefix}DETAIL:  ${ERROR.detail}`,
    `${prefix}HINT:  Not quoted.`,
    `${prefix}CONTEXT:  ${ERROR.context}`,
    "",
  ].join("\n");

test.each([
  ["%m [%p] %e %q%u@%d ", "2026-01-02 03:04:05.678 UTC [42] 23505 ", "42"],
  ["%t [%p]: [%l-1] user=%u,db=%d ", "2026-01-02 03:04:05 UTC [42]: [3-1] user=,db= ", "42"],
  ["%m %-7p %% ", "2026-01-02 03:04:05.678 UTC 42      % ", "42"],
  ["< %m > ", "< 2026-01-02 03:04:05.678 UTC > ", null],
  ["", "", null],
])("the error of an apply worker is found with log_line_prefix '%s'", (setting, prefix, pid) => {
  const attempts = attemptsIn(parseTextLog(textLog(prefix), setting), SUBSCRIPTION, "pg_16400");
  expect(attempts.at(-1)).toEqual({ pid, table: null, error: { pid, ...ERROR } });
});

test("errors of clients and of other subscriptions are not attributed to the worker", () => {
  const log = [
    `[42] LOG:  ${STARTED}`,
    `[43] LOG:  ${STARTED.replace(SUBSCRIPTION, "other")}`,
    "[43] ERROR:  could not connect to the publisher",
    "[44] ERROR:  a message of two lines\n\t[42] ERROR:  not of the worker",
  ].join("\n");
  const attempts = attemptsIn(parseTextLog(log, "[%p] "), SUBSCRIPTION, "pg_16400");
  expect(attempts).toEqual([{ pid: "42", table: null, error: null }]);
});

test("csvlog and jsonlog give the same entry", () => {
  const quoted = (text: string) => `"${text.replaceAll('"', '""')}"`;
  const { severity, message, detail, context } = ERROR;
  const start = "2026-01-02 03:04:05.678 UTC,,,42,,6.2a,2,,2026-01-02 03:04:05 UTC,3/0,0";
  const csv = `cut",,\n${start},ERROR,23505,${quoted(message)},${quoted(detail)},,,,${quoted(context)},,,,"","worker",,0\n`;
  const json = JSON.stringify({
    timestamp: "",
    pid: 42,
    error_severity: severity,
    message,
    detail,
    context,
    query_id: 0,
  });
  expect(parseCsvLog(csv).at(-1)).toEqual({ pid: "42", ...ERROR });
  expect(parseJsonLog(`cut"}\n${json}\n{"timestamp":`)).toEqual([{ pid: "42", ...ERROR }]);
});
