import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const unit = (name: string): readonly string[] =>
  readFileSync(new URL(`../../../../deploy/${name}`, import.meta.url), "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));

test("the template unit equals the default unit except for per-cluster names and files", () => {
  const suffixes = new Map([
    ["Description=Quorate: high availability for PostgreSQL", ", cluster %i"],
    ["EnvironmentFile=-/etc/default/quorate", "-%i"],
    ["SyslogIdentifier=quorate", "-%i"],
  ]);
  const first = unit("quorate.service").map((line) => {
    return `${line}${suffixes.get(line) ?? ""}`.replace("/etc/quorate/quorate.yaml", "/etc/quorate/%i.yaml");
  });
  expect(unit("quorate@.service")).toEqual(first);
});
