import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmod, lstat, mkdir, readlink, rm, stat, symlink } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { chooseOsUser, type OsUser } from "../../../../src/platform/process/os_user.js";
import {
  clearSockets,
  holdSocket,
  makeSocketDir,
  removeSocketDir,
  socketDirFor,
  socketFile,
} from "../../../../src/postgres/session/socket_dir.js";
import { NEEDS_ROOT } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";

const PORT = 5432;

let root: string;
let user: OsUser;
beforeEach(async () => {
  root = await tempDir();
  user = await chooseOsUser({});
  await mkdir(join(root, "postgres"));
});

describe("socket directory", () => {
  it("is owned by the PostgreSQL user, even if the sidecar was killed before chown", async () => {
    await mkdir(socketDirFor(root), { mode: 0o700 });
    for (const _ of ["left by the crash", "already correct"]) {
      const path = await makeSocketDir(root, user);
      const info = await lstat(path);
      expect({ path, uid: info.uid, mode: info.mode & 0o777 }).toEqual({
        path: socketDirFor(root),
        uid: user.uid,
        mode: 0o700,
      });
    }
  });

  it("is rejected if other users can access it or if it is a symlink", async () => {
    await mkdir(socketDirFor(root));
    await chmod(socketDirFor(root), 0o755);
    await expect(makeSocketDir(root, user)).rejects.toMatchObject({ code: "socket_directory_not_private" });
    await rm(socketDirFor(root), { recursive: true });
    await mkdir(join(root, "elsewhere"), { mode: 0o700 });
    await symlink(join(root, "elsewhere"), socketDirFor(root));
    await expect(makeSocketDir(root, user)).rejects.toMatchObject({ code: "socket_directory_not_private" });
  });
});

describe("socket of a running PostgreSQL", () => {
  /** Listens on the configured socket path, as PostgreSQL does. */
  async function listen(stateDir: string): Promise<Server> {
    const server = createServer((socket) => socket.end("here"));
    server.listen(socketFile(socketDirFor(stateDir), PORT));
    await once(server, "listening");
    onTestFinished(() => void server.close());
    return server;
  }

  async function readGreeting(dir: string | null): Promise<string> {
    if (dir === null) throw new Error("the socket is missing");
    const socket = connect({ path: socketFile(dir, PORT) });
    const [greeting] = (await once(socket, "data")) as [Buffer];
    return greeting.toString();
  }

  it.each([
    ["short", "state"],
    ["too long for a socket", join(...Array<string>(12).fill("a_long_name"), "state")],
  ])("is restored after a tmp cleaner removed it, if the state directory path is %s", async (_length, path) => {
    const stateDir = join(root, path);
    const options = { stateDir, user, port: PORT };
    await mkdir(join(stateDir, "postgres"), { recursive: true });
    await makeSocketDir(stateDir, user);
    await listen(stateDir);
    const heldDir = await holdSocket(options);
    expect(await readGreeting(heldDir)).toBe("here");

    for (const gone of new Set([socketDirFor(stateDir), join(stateDir, "socket")])) await rm(gone, { recursive: true });
    expect(await readGreeting(heldDir), "the sidecar needs neither directory").toBe("here");
    expect(await holdSocket(options)).toBe(heldDir);
    await makeSocketDir(stateDir, user);
    expect(await readGreeting(socketDirFor(stateDir)), "other clients can connect again").toBe("here");

    await removeSocketDir(options);
    expect(await holdSocket(options)).toBeNull();
    await expect(lstat(socketDirFor(stateDir))).rejects.toThrow(/ENOENT/);
  });

  it("is cleared if a killed PostgreSQL left both links", async () => {
    const options = { stateDir: root, user, port: PORT };
    await makeSocketDir(root, user);
    await listen(root);
    await holdSocket(options);
    await clearSockets(root, PORT);
    expect(await holdSocket(options)).toBeNull();
  });

  it("replaces an older sidecar's directory in the temporary directory", async () => {
    const stateDir = join(root, ...Array<string>(12).fill("another_name"), "state");
    await mkdir(join(stateDir, "postgres"), { recursive: true });
    const address = socketDirFor(stateDir);
    onTestFinished(() => rm(address, { recursive: true, force: true }));
    await mkdir(address, { mode: 0o700 });
    await makeSocketDir(stateDir, user);
    expect(await readlink(address)).toBe(join(stateDir, "socket"));
  });

  it("keeps another user's directory in the temporary directory", NEEDS_ROOT, async () => {
    const stateDir = join(root, ...Array<string>(12).fill("foreign_name"), "state");
    await mkdir(join(stateDir, "postgres"), { recursive: true });
    const address = socketDirFor(stateDir);
    onTestFinished(() => rm(address, { recursive: true, force: true }));
    await mkdir(address);
    execFileSync("chown", ["12345", address]);
    await expect(makeSocketDir(stateDir, user)).rejects.toMatchObject({
      code: "socket_link_not_owned",
      message: expect.stringContaining(address),
    });
    expect((await stat(address)).uid).toBe(12345);
  });
});
