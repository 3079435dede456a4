import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, Socket } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { checkPeerUser, GONE } from "../../../src/grpc/local_user.js";
import { NEEDS_LINUX, NEEDS_ROOT } from "../../support/runner/skip.js";

/** The usual uid of `nobody`. */
const OTHER = 65_534;
const HOST = "127.0.0.1";

/** Runs a Node.js script, as `uid` if given, and resolves with its first line of output. */
async function run(script: string, uid?: number): Promise<string> {
  const options = uid === undefined ? {} : { uid, gid: uid };
  const child = spawn(process.execPath, ["-e", script], { ...options, cwd: "/", stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const [line] = await once(child.stdout, "data");
  return String(line).trim();
}

/** Accepts a connection from another process. */
async function clientOf(host: string, uid?: number): Promise<Socket> {
  const server = createServer().listen(0, host);
  await once(server, "listening");
  const { port } = server.address() as { port: number };
  const accepted = once(server, "connection");
  await run(`const s = require("node:net").connect(${port}, "${host}", () => console.log("done"))`, uid);
  const [socket] = await accepted;
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  return socket;
}

/** Connects to another process and waits until it has accepted the connection. */
async function serverOf(uid?: number): Promise<Socket> {
  const script = `const s = require("node:net").createServer((c) => c.write("a")).listen(0, "${HOST}", () => console.log(s.address().port))`;
  const socket = connect(Number(await run(script, uid)), HOST);
  onTestFinished(() => void socket.destroy());
  await once(socket, "readable");
  return socket;
}

describe("peer user of a loopback connection", NEEDS_LINUX, () => {
  test("is trusted if it is the same user", async () => {
    for (const host of [HOST, "127.0.0.2", "::1"]) expect(await checkPeerUser(await clientOf(host))).toBeUndefined();
    expect(await checkPeerUser(await serverOf())).toBeUndefined();
  });

  test("is not trusted without an open connection", async () => {
    expect(await checkPeerUser(new Socket())).toBe(GONE);
    const client = await clientOf(HOST);
    client.destroy();
    expect(await checkPeerUser(client)).toBe(GONE);
  });

  test("is not trusted if the connection is reset during the lookup", async () => {
    const server = createServer({ pauseOnConnect: true }).listen(0, HOST);
    onTestFinished(() => void server.close());
    await once(server, "listening");
    // On the usual address, other connections can share the local port, which could then not be bound again.
    const target = { host: HOST, port: (server.address() as { port: number }).port, localAddress: "127.0.0.77" };
    const first = connect(target);
    const [[accepted]] = await Promise.all([once(server, "connection"), once(first, "connect")]);
    onTestFinished(() => accepted.destroy());
    // Node.js remembers the endpoints from now on.
    const localPort = accepted.remotePort;
    await once(first.resetAndDestroy(), "close");
    const second = connect({ ...target, localPort });
    const [[next]] = await Promise.all([once(server, "connection"), once(second, "connect")]);
    onTestFinished(() => void [second.destroy(), next.destroy()]);
    expect(await checkPeerUser(next)).toBeUndefined();
    expect(await checkPeerUser(accepted)).toBe(GONE);
  });

  test("is looked up while the event loop runs", async () => {
    const socket = await clientOf(HOST);
    let hasLoopRun = false;
    setImmediate(() => (hasLoopRun = true));
    for (let i = 0; i < 50 && !hasLoopRun; i++) expect(await checkPeerUser(socket)).toBeUndefined();
    expect(hasLoopRun).toBe(true);
  });

  test("is not trusted if it is another user", NEEDS_ROOT, async () => {
    expect(await checkPeerUser(await clientOf(HOST, OTHER))).toContain(`${OTHER}`);
    expect(await checkPeerUser(await serverOf(OTHER))).toContain(`${OTHER}`);
  });
});
