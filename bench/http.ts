import { fork } from "node:child_process";
import { once, setMaxListeners } from "node:events";
import { connect } from "node:net";
import { fileURLToPath } from "node:url";
import type * as z from "zod";
import { pause } from "../src/local_cluster/waiting.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import type { LoopStats, ServerKind } from "./http_server.js";
import type { benchHttpShape } from "./json_schemas.js";
import { integerFlag } from "./options.js";
import { rounded } from "./statistics.js";

/**
 * Measures how long a sidecar's event loop is blocked while many clients send HTTP requests as fast as they can. A
 * plain node:http server and Quorate's server return the same responses. The server process does nothing else.
 */

type Result = z.output<typeof benchHttpShape>;

const HOST = "127.0.0.1";
const PATHS = ["/metrics", "/primary", "/cluster", "/ui"];
/** Each client write holds as many requests as fit into one read by the server. */
const PIPELINED_BYTES = 65_536;
const SERVER = fileURLToPath(new URL("./http_server.ts", import.meta.url));

async function measure(bench: Bench): Promise<Result> {
  const clients = integerFlag(bench.flags, "clients", 1);
  const seconds = integerFlag(bench.flags, "seconds", 1);
  const idle = await load(bench, "quorate", 0, seconds);
  const plain = await load(bench, "plain", clients, seconds);
  const quorate = await load(bench, "quorate", clients, seconds);
  return {
    schema: "quorate.bench/1",
    bench: "http",
    machine: describeMachine(bench.binaries),
    settings: { clients, seconds, paths: PATHS },
    summary: { idle, plain, quorate },
  };
}

async function load({ signal, log }: Bench, kind: ServerKind, clients: number, seconds: number) {
  log(`${clients} clients send requests to the ${kind} server for ${seconds} s`);
  const server = fork(SERVER, [kind], { signal, stdio: ["ignore", "inherit", "inherit", "ipc"] });
  const exited = once(server, "exit");
  try {
    const [port] = (await once(server, "message", { signal })) as [number];
    const finished = new AbortController();
    setMaxListeners(clients + 1, finished.signal);
    const senders = Array.from({ length: clients }, (_, index) =>
      sendRequests(port, PATHS[index % PATHS.length] ?? "/", finished.signal),
    );
    await pause(seconds * 1000, signal);
    server.send("report");
    const [{ delayMs, heldMs, responses }] = (await once(server, "message", { signal })) as [LoopStats];
    finished.abort();
    await Promise.all(senders);
    return {
      max_delay_ms: rounded(delayMs, 1),
      max_held_ms: rounded(heldMs, 1),
      answers_per_s: Math.round(responses / seconds),
    };
  } finally {
    server.kill("SIGKILL");
    await exited;
  }
}

/** Pipelines requests, and reconnects when the server closes the connection. */
async function sendRequests(port: number, path: string, finished: AbortSignal): Promise<void> {
  const request = `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
  const batch = request.repeat(Math.floor(PIPELINED_BYTES / request.length));
  while (!finished.aborted) {
    await new Promise<void>((resolve) => {
      const socket = connect({ host: HOST, port });
      const stop = () => socket.destroy();
      finished.addEventListener("abort", stop, { once: true });
      const write = () => {
        while (socket.writable && socket.write(batch));
      };
      socket.on("connect", write);
      socket.on("drain", write);
      socket.resume();
      // A server that closes a connection with unread requests resets it.
      socket.on("error", () => undefined);
      socket.once("close", () => {
        finished.removeEventListener("abort", stop);
        resolve();
      });
    });
  }
}

function render({ settings, summary: { idle, plain, quorate } }: Result): string {
  const line = (name: string, { max_delay_ms, max_held_ms, answers_per_s }: typeof idle) =>
    `  ${name.padEnd(16)} ${max_delay_ms} ms, including ${max_held_ms} ms of CPU time; ${answers_per_s} ` +
    "responses/s";
  return [
    `maximum event loop delay with ${settings.clients} clients sending requests as fast as they can`,
    line("no clients", idle),
    line("plain node:http", plain),
    line("Quorate", quorate),
  ].join("\n");
}

await runBench({ clients: "100", seconds: "10" }, measure, render);
