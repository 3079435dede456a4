import { expect, test } from "vitest";
import { invocationCommand } from "../../../src/admin_client/context.js";

test.each([
  ["/usr/local/bin/quorate", "quorate"],
  ["/home/ann/shop/node_modules/.bin/quorate", "/home/ann/shop/node_modules/.bin/quorate"],
  ["/home/ann/quorate/dist/main.js", "/home/ann/quorate/bin/quorate.js"],
  ["/home/ann/my shop's/bin/quorate.js", "'/home/ann/my shop'\\''s/bin/quorate.js'"],
])("suggested commands use the path that the process was started with: %s", (startedAs, command) => {
  expect(invocationCommand(startedAs)).toBe(command);
});
