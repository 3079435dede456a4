import { describe, expect, it } from "vitest";
import { containsSwitchPoint, isInHistory } from "../../../../src/postgres/server/archive_status.js";
import { archiveCommandOf } from "../../../../src/postgres/server/archiving.js";
import { commandLine } from "../../../../src/postgres/server/settings.js";

const MB = 1n << 20n;
const HISTORY = {
  timeline: 9n,
  ancestors: [
    { timeline: 2n, end: 0x3800000n },
    { timeline: 5n, end: 0x1_0000_0000n },
  ],
};

describe("re-archiving on a new leader", () => {
  const past = (file: string) => isInHistory(file, HISTORY, 16n * MB);

  it("includes segments of its own timeline, and of ancestors before their switch points", () => {
    expect(past("000000020000000000000002")).toBe(true);
    expect(past("000000020000000000000003")).toBe(false);
    expect(past("0000000500000000000000FF")).toBe(true);
    expect(past("000000050000000100000000")).toBe(false);
    expect(past("000000090000000700000000")).toBe(true);
  });

  it("excludes a segment that contains a switch point, since its content differs between nodes", () => {
    const ends = (file: string) => containsSwitchPoint(file, HISTORY, 16n * MB);
    expect(ends("000000020000000000000003")).toBe(true);
    expect(ends("000000020000000000000002")).toBe(false);
    expect(ends("000000050000000100000000")).toBe(false);
    expect(ends("000000090000000000000003")).toBe(false);
    expect(ends("000000020000000000000003.partial")).toBe(true);
  });

  it("includes history files but not placeholders", () => {
    expect(["00000002", "00000005", "00000009"].map((t) => past(`${t}.history`))).toEqual([true, true, true]);
    expect(["00000003", "0000000A"].map((t) => past(`${t}.history`))).toEqual([false, false]);
    expect(past("000000030000000000000003")).toBe(false);
  });

  it("excludes all other files", () => {
    for (const file of ["000000020000000000000003.partial", "000000020000000000000003.00000028.backup", "x", ""])
      expect(past(file)).toBe(false);
  });
});

describe("archive_command", () => {
  it("is read from the settings case-insensitively, and a blank value counts as unset", () => {
    expect(archiveCommandOf({ Archive_Command: "cp %p /a/%f" })).toBe("cp %p /a/%f");
    expect(archiveCommandOf({ archive_command: "  " })).toBeNull();
    expect(archiveCommandOf()).toBeNull();
  });

  it("is never on the command line, where it would apply on every node, but archive_mode is", () => {
    const line = (userSettings: Record<string, string>) =>
      commandLine({
        major: 15,
        port: 1,
        listenAddresses: [],
        socketDir: "/s",
        hbaFile: "/h",
        configFile: "/c",
        userSettings,
      });
    const set = line({ archive_command: "cp %p /a/%f" });
    expect(set).toContain("archive_mode=on");
    expect(set.some((arg) => arg.startsWith("archive_command"))).toBe(false);
    expect(line({})).toContain("archive_mode=off");
  });
});
