import { constants, existsSync, fsync, open as openFile } from "node:fs";
import { type FileHandle, mkdir, open, readFile, realpath, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { explain } from "../platform/errors.js";
import type { StateIdentity } from "./state_format.js";
import { parseState, refuse, type StateCodec, type StateRefusal, serializeState } from "./state_format.js";

const openDescriptor = promisify(openFile);
const syncDescriptor = promisify(fsync);

export const STATE_FILE_NAME = "quorate.state";

/** An operator makes this file beside it to say that the cluster had another name before. */
export const RENAMED = "renamed";

const WRITE_THROUGH = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | constants.O_SYNC;

export type StateRead<T> =
  /** No file: a node that never promised anything. */
  | { readonly kind: "absent" }
  | { readonly kind: "ok"; readonly identity: StateIdentity; readonly value: T }
  /** The file cannot be used, and is never overwritten: it may hold a promise. */
  | { readonly kind: "refused"; readonly refusal: StateRefusal };

export interface StateFileOptions<T> {
  /** The state directory; created if it is absent, readable by this user alone. */
  readonly directory: string;
  readonly cluster: string;
  readonly node: string;
  readonly codec: StateCodec<T>;
}

/**
 * The state file of a node. `read` comes first and must not have been refused. Then each `write` replaces the whole
 * file: temp file, fsync, rename, fsync of the directory. The new state is on disk only once `write` resolves.
 */
export class StateFile<T> {
  readonly path: string;
  readonly #options: StateFileOptions<T>;
  readonly #temp: string;
  #mayWrite = false;
  #writing = false;
  /** A descriptor kept open, for its fsync, as long as the process lives. */
  #directory: number | null = null;
  /** A descriptor that is given up when the process has no other left: without this file the sidecar must end. */
  #spare: FileHandle | null = null;

  constructor(options: StateFileOptions<T>) {
    this.#options = options;
    this.path = join(options.directory, STATE_FILE_NAME);
    this.#temp = `${this.path}.tmp`;
  }

  /** Reads the file. Removes a temp file that a crash has left: no other node ever heard of what it says. */
  async read(): Promise<StateRead<T>> {
    this.#mayWrite = false;
    let bytes: Buffer;
    try {
      bytes = await readFile(this.path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") {
        const todo = "make it readable for the user that Quorate runs as";
        return refuse("unreadable", `${this.path} cannot be read (${explain(error)}); ${todo}`);
      }
      await this.#prepareDirectory();
      await syncParents(this.#options.directory);
      return { kind: "absent" };
    }
    const parsed = parseState(this.path, bytes, this.#options.codec);
    if (parsed.kind === "refused") return parsed;
    const { cluster, node } = parsed.identity;
    const isOther = cluster !== this.#options.cluster && !existsSync(join(this.#options.directory, RENAMED));
    if (isOther || node !== this.#options.node) {
      const message = `${this.path} belongs to ${node} of ${cluster}, not to ${this.#options.node} of ${this.#options.cluster}`;
      const rename =
        node === this.#options.node
          ? `; if the cluster has a new name, make the file ${join(this.#options.directory, RENAMED)}`
          : "";
      return refuse("foreign", `${message}; correct data_dir, cluster or --node, or move that directory away${rename}`);
    }
    await this.#prepareDirectory();
    return parsed;
  }

  /**
   * Resolves once `value` is durable.
   * @throws Error if another write is under way, or if the last `read` was refused or never happened: both are mistakes
   * of the program. Errors of the disk come as they are. The file then holds either the old or the new state.
   */
  async write(identity: StateIdentity, value: T): Promise<void> {
    if (!this.#mayWrite) throw misuse("not_read", `${this.path} must be read, and not refused, before it is written`);
    if (this.#writing)
      throw misuse("write_in_progress", `${this.path} is being written; wait for that write before the next`);
    if (identity.cluster !== this.#options.cluster || identity.node !== this.#options.node) {
      throw misuse(
        "foreign",
        `${this.path} is for ${this.#options.node} of ${this.#options.cluster}, not for ${identity.node}`,
      );
    }
    const bytes = serializeState(identity, value, this.#options.codec);
    this.#writing = true;
    try {
      await this.#replace(bytes);
    } finally {
      this.#writing = false;
    }
  }

  async #prepareDirectory(): Promise<void> {
    await mkdir(this.#options.directory, { recursive: true, mode: 0o700 });
    await rm(this.#temp, { force: true });
    this.#mayWrite = true;
  }

  /** Takes as few turns of the event loop as possible: every election waits for this. */
  async #replace(bytes: Buffer): Promise<void> {
    this.#directory ??= await openDescriptor(this.#options.directory, "r");
    this.#spare ??= await open(this.#options.directory, "r").catch(() => null);
    const temp = await this.#openTemp();
    // By O_SYNC the bytes are on disk when the write returns.
    await temp.writeFile(bytes).catch(async (error: unknown) => {
      await temp.close();
      throw error;
    });
    await Promise.all([rename(this.#temp, this.path), temp.close()]);
    await syncDescriptor(this.#directory);
  }

  async #openTemp(): Promise<FileHandle> {
    const create = () => open(this.#temp, WRITE_THROUGH, 0o600);
    try {
      return await create();
    } catch (error) {
      const spare = this.#spare;
      if (spare === null || !/^E[MN]FILE$/.test((error as NodeJS.ErrnoException).code ?? "")) throw error;
      this.#spare = null;
      await spare.close();
      return create();
    }
  }
}

/**
 * Syncs all parents on the same file system. Any of them may have been created moments ago, also by another process, and a power
 * failure would then remove the directory together with the first promise.
 */
async function syncParents(directory: string): Promise<void> {
  const { dev } = await stat(directory);
  for (let child = await realpath(directory); child !== dirname(child); child = dirname(child)) {
    const parent = dirname(child);
    if ((await stat(parent)).dev !== dev) return;
    await syncDirectory(parent).catch((error: NodeJS.ErrnoException) => {
      // This user may pass through the directory but not open it, or the file system cannot sync directories.
      if (error.code !== "EACCES" && error.code !== "EINVAL") throw error;
    });
  }
}

export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function misuse(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
