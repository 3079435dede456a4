import { closeSync, constants, existsSync, fsync, open as openFile } from "node:fs";
import { type FileHandle, mkdir, open, readFile, realpath, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { Failure, withHint } from "../../core/failure.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import type { StateIdentity } from "./state_format.js";
import { parseState, refuse, type StateCodec, type StateRefusal, serializeState } from "./state_format.js";

const openDescriptor = promisify(openFile);
const syncDescriptor = promisify(fsync);

export const STATE_FILE_NAME = "quorate.state";

/** An operator creates this marker next to the state file to confirm that the cluster was renamed. */
export const RENAMED_MARKER = "renamed";

const WRITE_THROUGH = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | constants.O_SYNC;

export type StateRead<T> =
  /** No file exists, so the node has never made a promise. */
  | { readonly kind: "absent" }
  | { readonly kind: "ok"; readonly identity: StateIdentity; readonly value: T }
  /** The file is unusable. It is never overwritten, because it may contain a promise. */
  | { readonly kind: "refused"; readonly refusal: StateRefusal };

export interface StateFileOptions<T> {
  /** The state directory. Created if missing, accessible only to this user. */
  readonly directory: string;
  readonly cluster: string;
  readonly node: string;
  readonly codec: StateCodec<T>;
}

/**
 * The state file of a node. A successful `read` must come first. Each `write` then replaces the whole file: temporary
 * file, fsync, rename, fsync of the directory. The new state is durable only once `write` resolves.
 */
export class StateFile<T> {
  readonly path: string;
  readonly #options: StateFileOptions<T>;
  readonly #temp: string;
  #mayWrite = false;
  #writing = false;
  #closed = false;
  /** Kept open for fsync until `close`. */
  #directory: number | null = null;
  /**
   * A spare descriptor, closed when the process runs out of them: the sidecar must exit if it cannot write this file.
   */
  #spare: number | null = null;

  constructor(options: StateFileOptions<T>) {
    this.#options = options;
    this.path = join(options.directory, STATE_FILE_NAME);
    this.#temp = `${this.path}.tmp`;
  }

  /** Reads the file. Removes a temporary file left by a crash, whose content was never reported to another node. */
  async read(): Promise<StateRead<T>> {
    this.#mayWrite = false;
    let bytes: Buffer;
    try {
      bytes = await readFile(this.path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") {
        const hint = "make it readable by the user that Quorate runs as";
        return refuse("unreadable", withHint(`could not read state file ${this.path}: ${errorMessage(error)}`, hint));
      }
      await this.#prepareDirectory();
      await syncParents(this.#options.directory);
      return { kind: "absent" };
    }
    const parsed = parseState(this.path, bytes, this.#options.codec);
    if (parsed.kind === "refused") return parsed;
    const { cluster, node } = parsed.identity;
    const isOtherCluster =
      cluster !== this.#options.cluster && !existsSync(join(this.#options.directory, RENAMED_MARKER));
    if (isOtherCluster || node !== this.#options.node) {
      const message =
        `state file ${this.path} belongs to node ${node} of cluster ${cluster}, not to node ${this.#options.node} ` +
        `of cluster ${this.#options.cluster}`;
      const renameHint =
        node === this.#options.node
          ? ` If the cluster was renamed, create the file ${join(this.#options.directory, RENAMED_MARKER)}`
          : "";
      return refuse(
        "foreign",
        withHint(
          message,
          "correct data_dir, cluster or --node, or move that directory aside and keep it. To open a snapshot as a " +
            `copy, move only ${this.#options.directory} aside, and run quorate open-snapshot.${renameHint}`,
          "open",
        ),
      );
    }
    await this.#prepareDirectory();
    return parsed;
  }

  /**
   * Resolves once `value` is durable.
   * @throws Error if another write is in progress, or if there was no successful `read`; both are bugs. I/O errors are
   * passed through, and the file then contains either the old or the new state.
   */
  async write(identity: StateIdentity, value: T): Promise<void> {
    if (!this.#mayWrite)
      throw new Failure("not_read", `state file ${this.path} must be read successfully before it is written`);
    if (this.#writing)
      throw new Failure("write_in_progress", `another write of state file ${this.path} is in progress`);
    if (identity.cluster !== this.#options.cluster || identity.node !== this.#options.node) {
      throw new Failure(
        "foreign",
        `state file ${this.path} belongs to node ${this.#options.node} of cluster ${this.#options.cluster}, not ` +
          `to node ${identity.node}`,
      );
    }
    const bytes = serializeState(identity, value, this.#options.codec);
    this.#writing = true;
    try {
      await this.#replace(bytes);
    } finally {
      this.#writing = false;
      if (this.#closed) this.close();
    }
  }

  /** Closes the descriptors that are kept between writes. A write in progress closes them when it ends. */
  close(): void {
    this.#closed = true;
    if (this.#writing) return;
    const descriptors = [this.#directory, this.#spare];
    [this.#directory, this.#spare] = [null, null];
    for (const descriptor of descriptors) if (descriptor !== null) closeSync(descriptor);
  }

  async #prepareDirectory(): Promise<void> {
    await mkdir(this.#options.directory, { recursive: true, mode: 0o700 });
    await rm(this.#temp, { force: true });
    this.#mayWrite = true;
  }

  /** Uses as few event loop iterations as possible, because every election waits for this write. */
  async #replace(bytes: Buffer): Promise<void> {
    this.#directory ??= await openDescriptor(this.#options.directory, "r");
    this.#spare ??= await openDescriptor(this.#options.directory, "r").catch(() => null);
    const temp = await this.#openTemp();
    // With O_SYNC, the data is durable when the write returns.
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
      closeSync(spare);
      return create();
    }
  }
}

/**
 * Syncs all parents on the same file system. Any of them may have been created moments ago, also by another process,
 * and a power failure would then remove the directory together with the first promise.
 */
async function syncParents(directory: string): Promise<void> {
  const { dev } = await stat(directory);
  for (let child = await realpath(directory); child !== dirname(child); child = dirname(child)) {
    const parent = dirname(child);
    if ((await stat(parent)).dev !== dev) return;
    await syncDirectory(parent).catch((error: NodeJS.ErrnoException) => {
      // The user can traverse the directory but not open it, or the file system cannot sync directories.
      if (error.code !== "EACCES" && error.code !== "EINVAL") throw error;
    });
  }
}
