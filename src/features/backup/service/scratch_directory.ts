/** The directory of a test restore. It is next to the data directory, like a clone, and contains all tablespaces. */

import { mkdir, readdir, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../core/failure.js";
import { writeFileDurably } from "../../../platform/durable_files.js";
import { exists, ifExists } from "../../../platform/exists.js";
import { chownToUser, type OsUser } from "../../../platform/process/os_user.js";
import { killPrivateServer } from "../../../postgres/private_server/launch.js";

/** Written first and removed last. A directory without it is never emptied, whatever its name. */
const MARKER = "QUORATE_SCRATCH";

export class ScratchDirectory {
  readonly root: string;
  readonly dataDir: string;

  constructor(
    nodeDataDir: string,
    private readonly user: OsUser,
  ) {
    this.root = `${nodeDataDir}.verify`;
    this.dataDir = join(this.root, "data");
  }

  async create(): Promise<void> {
    const { root, user } = this;
    await this.remove();
    await mkdir(root, { mode: 0o700 });
    await chownToUser(user, root);
    const content = "quorate backup verify removes this directory.\n";
    await writeFileDurably({ path: join(root, MARKER), content, user });
  }

  async remove(): Promise<void> {
    const { root } = this;
    const names = await ifExists(readdir(root));
    if (names === null) return;
    // A crash can leave the marker's temporary file.
    if (names.length > 0 && !names.some((name) => name.startsWith(MARKER)))
      throw new Failure("scratch_directory_in_use", `${root} was not created by Quorate`, { hint: "rename it" });
    if (await exists(this.dataDir)) await killPrivateServer(this.dataDir);
    for (const name of [...names.filter((each) => each !== MARKER), MARKER])
      await rm(join(root, name), { recursive: true, force: true });
    await rmdir(root);
  }
}
