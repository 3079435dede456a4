import { expect, test } from "vitest";
import { addressesOf, hostPortOf } from "../../../../../src/postgres/session/logical_session.js";

test("a multi-host URI yields one URI per host, with the same credentials, database and options", () => {
  const all = addressesOf(
    "postgresql://cdc:p%40ss@10.0.0.1:5432,[fd00::1]:5433,db/shop?target_session_attrs=read-write&sslmode=require",
  );
  expect(all.map(hostPortOf)).toEqual(["10.0.0.1:5432", "[fd00::1]:5433", "db"]);
  for (const address of all) {
    const { username, password, pathname, searchParams } = new URL(address);
    expect([username, password, pathname]).toEqual(["cdc", "p%40ss", "/shop"]);
    expect([searchParams.get("sslmode"), searchParams.get("target_session_attrs")]).toEqual(["require", null]);
    expect(searchParams.get("options")).toContain("-c synchronous_commit=on");
  }
});

test("the user's options are kept, and those of the stream follow and override them", () => {
  const [address = ""] = addressesOf("postgres://db/shop?options=-c%20work_mem%3D1MB%20-c%20synchronous_commit%3Doff");
  expect(new URL(address).searchParams.get("options")).toMatch(/^-c work_mem=1MB .*commit=off .*commit=on/);
});

test("an invalid URI is rejected without being printed, because it may contain a password", () => {
  expect(() => addressesOf("db password=secret")).toThrow(/^(?!.*secret).*postgresql:\/\//);
});
