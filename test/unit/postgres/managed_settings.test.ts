import { describe, expect, test } from "vitest";
import { checkSetting, rejectionMessage } from "../../../src/postgres/managed_settings.js";

const REFUSED: readonly (readonly [name: string, value: string, reason: RegExp])[] = [
  ["synchronous_standby_names", "*", /durability policy/],
  ["primary_conninfo", "", /the current leader/],
  ["hba_file", "/x", /postgres.hba/],
  ["port", "1", /set `postgres.port` instead/],
  ["restore_command", "cp", /WAL only from its leader/],
  ["archive_mode", "always", /only an established leader/],
  ["archive_library", "basic_archive", /archive_command/],
  ["recovery_target_lsn", "0/1", /recovery targets are not supported/],
  ["recovery_target_timeline", "3", /leader's term/],
  ["fsync", "off", /not be on any disk/],
  ["full_page_writes", "off", /torn page/],
  ["synchronous_commit", "local", /without a quorum; use on or remote_apply/],
  ["synchronous_commit", "off", /without a quorum/],
  ["wal_level", "minimal", /does not support streaming replication/],
  ["max_wal_senders", "2", /too low .* use 10 or more/],
  ["max_replication_slots", "many", /too low .* use 16 or more/],
  ["Work_Mem", "8MB", /lower case; use work_mem/],
  ["work_mem; drop", "1", /not a valid PostgreSQL parameter name/],
  ["zero_damaged_pages", "on", /discards the rows/],
  ["lc_messages", "de_DE.UTF-8", /in English/],
  ["lc_messages", "", /in English/],
  ["recovery_min_apply_delay", "1h", /only an observer's own postgres.settings/],
  ["wal_keep_size", "0", /retains enough WAL/],
  ["cluster_name", "our shop", /titles.*without spaces/],
  ["work_mem", "8\0MB", /a single line/],
  ["search_path", "a\nb", /a single line/],
];

describe("PostgreSQL settings", () => {
  test.each(REFUSED)("%s = %s is rejected", (name, value) => {
    expect(checkSetting(name, value, 7)).toBeDefined();
  });

  test.each(REFUSED)(
    "the message for %s = %s has a reason and a hint",
    { tags: ["wording"] },
    (name, value, reason) => {
      const refusal = checkSetting(name, value, 7);
      const message = refusal && rejectionMessage(refusal);
      expect(message).toMatch(reason);
      expect(message).toMatch(/; \S/);
    },
  );

  test.each([
    ["work_mem", "8MB"],
    ["synchronous_commit", "remote_apply"],
    ["synchronous_commit", "on"],
    ["fsync", "on"],
    ["wal_level", "logical"],
    ["max_wal_senders", "7"],
    ["auto_explain.log_min_duration", "1s"],
    ["cluster_name", "shop"],
    ["log_line_prefix", "%t [%p]: db=%d,user=%u "],
    ["logging_collector", "on"],
    ["log_destination", "csvlog"],
    ["lc_messages", "en_US.UTF-8"],
    ["constructor", "x"],
  ])("%s = %s is accepted", (name, value) => {
    expect(checkSetting(name, value, 7)).toBeUndefined();
  });
});
