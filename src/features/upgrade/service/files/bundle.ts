/** The bundle is a gzip stream: one line with the manifest, then the contents of its files. Gzip verifies a checksum. */
import { createReadStream, createWriteStream } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import * as z from "zod";
import { MB } from "../../../../platform/format.js";
import { noteProgress } from "../../../../platform/progress.js";

const relativePath = z.string().regex(/^\w[\w.]*(\/\w[\w.]*)*$/);

const MANIFEST = z.object({
  /** From `describeCheckpoint`. Null after a rehearsal, whose bundle must never be put into service. */
  checkpoint: z.string().nullable(),
  directories: z.array(relativePath),
  files: z.array(z.tuple([relativePath, z.number().int().nonnegative()])),
  /** The old and the new path of each relation that a node links from its own files. */
  links: z.array(z.tuple([relativePath, relativePath])),
});
export type BundleManifest = z.infer<typeof MANIFEST>;

export function writeBundle(path: string, root: string, manifest: BundleManifest, signal: AbortSignal): Promise<void> {
  async function* contents() {
    yield Buffer.from(`${JSON.stringify(manifest)}\n`);
    for (const [file, size] of manifest.files) {
      if (size > MB) yield* createReadStream(join(root, file), { highWaterMark: MB });
      else if (size > 0) yield await readFile(join(root, file));
      noteProgress();
    }
  }
  const output = createWriteStream(path, { mode: 0o600 });
  return pipeline(contents, createGzip({ level: 1, chunkSize: MB }), output, { signal });
}

interface Unpacking {
  readonly root: string;
  readonly fileMode: number;
  /** Creates the directories, or throws to reject the bundle. */
  readonly prepare: (manifest: BundleManifest) => Promise<void>;
  readonly signal: AbortSignal;
}

/** Syncs nothing. */
export function unpackBundle(path: string, { root, fileMode, prepare, signal }: Unpacking): Promise<BundleManifest> {
  const unpack = async (source: AsyncIterable<Buffer>) => {
    const reader = new Reader(source[Symbol.asyncIterator]());
    const manifest = MANIFEST.parse(JSON.parse(await reader.line()));
    await prepare(manifest);
    for (const [file, size] of manifest.files)
      await writeFile(join(root, file), reader.take(size), { mode: fileMode, flag: "wx" });
    if (await reader.hasMore()) throw new Error("the bundle is longer than its manifest");
    return manifest;
  };
  return pipeline(createReadStream(path), createGunzip({ chunkSize: MB }), unpack, { signal });
}

class Reader {
  private rest: Buffer = Buffer.alloc(0);

  constructor(private readonly chunks: AsyncIterator<Buffer>) {}

  async hasMore(): Promise<boolean> {
    if (this.rest.length === 0) this.rest = (await this.chunks.next()).value ?? this.rest;
    noteProgress();
    return this.rest.length > 0;
  }

  async line(): Promise<string> {
    const parts: Buffer[] = [];
    while (parts.at(-1)?.at(-1) !== "\n".charCodeAt(0))
      parts.push(await this.next((rest) => rest.indexOf("\n") + 1 || rest.length));
    return Buffer.concat(parts).toString();
  }

  async *take(bytes: number): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0;) {
      const part = await this.next(() => left);
      left -= part.length;
      yield part;
    }
  }

  private async next(limit: (rest: Buffer) => number): Promise<Buffer> {
    if (!(await this.hasMore())) throw new Error("the bundle is shorter than its manifest");
    const part = this.rest.subarray(0, limit(this.rest));
    this.rest = this.rest.subarray(part.length);
    return part;
  }
}
