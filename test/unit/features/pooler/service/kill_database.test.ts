import { expect, test } from "vitest";
import type { Console } from "../../../../../src/features/pooler/service/console.js";
import { killAfterLogins } from "../../../../../src/features/pooler/service/kill_database.js";

/** A console on which a login to `shop` lasts for this many polls, and one to another database never ends. */
function consoleWithLogin(polls: number) {
  const commands: string[] = [];
  let left = polls;
  const query = (command: string) => {
    if (command === "SHOW CONFIG") return Promise.resolve([{ key: "max_client_conn", value: "500" }]);
    if (command === "SHOW SOCKETS")
      return Promise.resolve([{ state: "cl_login", database: left-- > 0 ? "shop" : "b" }]);
    commands.push(left > 0 ? `${command} during the login` : command);
    return Promise.resolve([]);
  };
  return { commands, console: { query } as unknown as Console };
}

test("KILL waits for a login, while new clients are rejected", async () => {
  const { console, commands } = consoleWithLogin(4);
  expect(await killAfterLogins(console, "shop")).toBeNull();
  expect(commands).toEqual(["SET max_client_conn = 1 during the login", "KILL shop", "SET max_client_conn = 500"]);
});

test("a login that does not end prevents KILL, and clients are accepted again", async () => {
  const { console, commands } = consoleWithLogin(Number.POSITIVE_INFINITY);
  expect(await killAfterLogins(console, "shop")).not.toBeNull();
  expect(commands.slice(1)).toEqual(["SET max_client_conn = 500 during the login"]);
});
