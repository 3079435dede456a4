import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it } from "vitest";
import { bundledScript } from "../../support/bundled_script.js";

const SCRIPT = await bundledScript('import "./open_and_close.js";', import.meta.url);

it("nothing keeps the process alive after close", async () => {
  const child = spawn(process.execPath, ["--input-type=module"], { stdio: ["pipe", "pipe", "inherit"] });
  child.stdin.end(SCRIPT);
  let output = "";
  child.stdout.on("data", (bytes: Buffer) => {
    output += bytes.toString();
  });
  const stuck = setTimeout(() => child.kill("SIGKILL"), 15_000);
  const [code] = await once(child, "close");
  clearTimeout(stuck);
  expect(code).toBe(0);
  expect(JSON.parse(output)).toEqual({ asked: true, timers: 0 });
});
