/** Controls a headless Chromium through the DevTools protocol, over a pipe. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { Readable, Writable } from "node:stream";
import { onTestFinished } from "vitest";
import { tempDir } from "../../../support/temp_dir.js";

export const BROWSER_NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
export const BROWSER = BROWSER_NAMES.find((name) => spawnSync(name, ["--version"]).status === 0);

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

/** Opens one tab, until the end of the test. */
export async function openBrowser() {
  const args = [
    ...["--headless=new", "--no-sandbox", "--disable-gpu", "--remote-debugging-pipe", "--no-proxy-server"],
    ...["--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
    ...[`--user-data-dir=${await tempDir()}`, "about:blank"],
  ];
  const child = spawn(BROWSER ?? "", args, { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"] });
  const [input, output] = [child.stdio[3] as Writable, child.stdio[4] as Readable];
  const closed = once(child, "close");
  onTestFinished(async () => {
    input.end(`${JSON.stringify({ id: 0, method: "Browser.close" })}\0`);
    await closed;
  }, 60_000);
  const replies = new Map<number | undefined, (message: Message) => void>();
  /** Uncaught exceptions, and violations of the content security policy. */
  const errors: string[] = [];
  let partial = "";
  output.setEncoding("utf8").on("data", (chunk: string) => {
    const texts = (partial + chunk).split("\0");
    partial = texts.pop() ?? "";
    for (const text of texts) {
      const message: Message = JSON.parse(text);
      if (message.method === "Runtime.exceptionThrown" || text.includes('"source":"security"')) errors.push(text);
      replies.get(message.id)?.(message);
    }
  });
  let sessionId: string | undefined;
  const send = <T>(method: string, params: object = {}) =>
    new Promise<T>((resolve, reject) => {
      const id = replies.size + 1;
      replies.set(id, ({ result, error }) => (error ? reject(new Error(error.message)) : resolve(result as T)));
      input.write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
    });
  const target = await send<object>("Target.createTarget", { url: "about:blank" });
  ({ sessionId } = await send<{ sessionId: string }>("Target.attachToTarget", { ...target, flatten: true }));
  await Promise.all([send("Runtime.enable"), send("Log.enable")]);
  const evaluate = async (expression: string) =>
    (await send<{ result: { value: unknown } }>("Runtime.evaluate", { expression, returnByValue: true })).result.value;
  return { send, evaluate, errors };
}
