import { expect, test } from "vitest";
import { rolesToCopy } from "../../../../../src/features/migration/service/schema/roles.js";

test("user roles are copied, including those with the prefix quorate_", () => {
  const users = [
    "CREATE ROLE quorate_app;",
    "ALTER ROLE quorate_app WITH LOGIN PASSWORD 'x';",
    "CREATE ROLE quorate_feeder;",
    "GRANT quorate_app TO shop WITH INHERIT TRUE GRANTED BY postgres;",
  ];
  const internal = [
    "CREATE ROLE quorate_feed;",
    "ALTER ROLE quorate_move WITH LOGIN;",
    "GRANT pg_monitor TO quorate_sidecar;",
    "GRANT quorate_feed TO shop;",
  ];
  expect(rolesToCopy([...internal, ...users].join("\n"), "postgres")).toEqual(users);
});

test("the superuser keeps its password, also if its name has to be quoted", () => {
  const lines = ['CREATE ROLE "Admin";', "ALTER ROLE \"Admin\" WITH SUPERUSER PASSWORD 'x';", "CREATE ROLE shop;"];
  expect(rolesToCopy(lines.join("\n"), "Admin")).toEqual(["CREATE ROLE shop;"]);
});

test("the superuser's settings are copied, except those that could lock it out", () => {
  const copied = ["ALTER ROLE postgres SET work_mem TO '5MB';", "ALTER ROLE shop SET role TO 'owner';"];
  const kept = ["ALTER ROLE postgres SET role TO 'shop';", "ALTER ROLE postgres SET session_preload_libraries TO 'x';"];
  expect(rolesToCopy([...kept, ...copied].join("\n"), "postgres")).toEqual(copied);
});
