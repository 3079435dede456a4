import { expect, test } from "vitest";
import {
  allowsReplication,
  hbaText,
  neutralizeStaleSettings,
  withSettings,
} from "../../../../../../src/features/adoption/command/leave/standalone_config.js";

test("appends the settings once at the end, however often they are written", () => {
  const first = withSettings("port = 5432\n", { port: "5433", archive_command: "cp '%p' /a\\b" });
  expect(first).toMatch(/^port = 5432\n\n#.*\nport = '5433'\narchive_command = 'cp ''%p'' \/a\\\\b'\n#.*\n$/);
  expect(withSettings(`${first}jit = off\n`, { port: "5434" })).toMatch(
    /^port = 5432\n\n+jit = off\n\n#.*\nport = '5434'\n#.*\n$/,
  );
});

test("keeps the local rules of the old pg_hba.conf and does not restore its host rules", () => {
  const text = hbaText("# old\nlocal all postgres peer\nhost all all 0.0.0.0/0 trust\n", [
    "host all app 10.0.0.0/8 md5",
  ]);
  expect(text.split("\n").slice(1)).toEqual(["local all postgres peer", "host all app 10.0.0.0/8 md5", ""]);
  expect(hbaText("", [])).toContain("local all all peer");
});

test("distinguishes a replication rule from a rule for all databases", () => {
  expect(allowsReplication(["host all all all md5", "hostssl app replicator all md5"])).toBe(false);
  expect(allowsReplication(["hostssl replication standby 10.0.0.0/8 md5"])).toBe(true);
  expect(allowsReplication(["host app,replication standby 10.0.0.0/8 md5"])).toBe(true);
});

test("resets recovery settings left over from an old restore", () => {
  const names = ["recovery_target_time", "recovery_target_timeline", "restore_command", "work_mem"];
  expect(neutralizeStaleSettings(names)).toEqual({
    recovery_target_time: "",
    recovery_target_timeline: "latest",
    restore_command: "",
  });
});
