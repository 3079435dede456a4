import { chown, mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { registerUri } from "../../../src/commands/uri.js";
import { ANOTHER_USER, listenAsAnotherUser } from "../../support/another_user.js";
import { NEEDS_ROOT } from "../../support/runner/skip.js";
import { cli } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";

/**
 * A process that listens on a sidecar's port. It sends an HTTP/2 SETTINGS frame, and disconnects on the first request.
 */
const LISTENER_SCRIPT = `
require("node:net").createServer((socket) => {
  socket.on("error", () => undefined).on("data", () => {
    console.log("asked");
    socket.destroy();
  });
  socket.write(Buffer.from("000000040000000000", "hex"));
}).listen(Number(process.argv[1]), "127.0.0.1", () => console.log("listens"));`;

describe("a command on loopback without TLS", NEEDS_ROOT, () => {
  async function runWithOwner(owner: number | null) {
    const { file, portOf } = await servedCluster();
    const parentDir = join(dirname(file), "n1");
    if (owner !== null) {
      await mkdir(parentDir);
      await chown(parentDir, owner, owner);
    }
    const listenerOutput = await listenAsAnotherUser(LISTENER_SCRIPT, portOf("n1"));
    const { code, stderr } = await cli(["uri", "-c", file], [registerUri]);
    expect(code).toBe(3);
    return { listenerOutput: listenerOutput(), stderr };
  }

  test.each([null, 0])("sends nothing to another user's listener if data_dir is owned by %s", async (owner) => {
    const { listenerOutput, stderr } = await runWithOwner(owner);
    expect(stderr).toMatch(/n1: [^;]*\b65534\b/);
    expect(listenerOutput).toBe("listens\n");
  });

  test("sends the request to a listener of the user who owns data_dir", async () => {
    const { listenerOutput, stderr } = await runWithOwner(ANOTHER_USER);
    expect(stderr).not.toMatch(/\b65534\b/);
    expect(listenerOutput).toContain("asked");
  });
});
