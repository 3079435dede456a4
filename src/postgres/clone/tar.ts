import { Failure } from "../../core/failure.js";

/**
 * Parses the tar archives of BASE_BACKUP as they arrive. The parser is synchronous, because an asynchronous one was
 * four times slower. Each chunk is passed to the sink immediately and never retained, because `pg` reuses its buffer.
 * Only headers, which may be split across chunks, are copied.
 */
export interface TarSink {
  directory(name: string): void;
  link(name: string, target: string): void;
  /** Followed by `data` calls that add up to `sizeBytes`, then by `fileEnd`. */
  fileStart(name: string, sizeBytes: number): void;
  data(chunk: Buffer): void;
  fileEnd(): void;
}

const BLOCK_BYTES = 512;
const NAME_BYTES = 100;
const CHECKSUM_OFFSET = 148;
const CHECKSUM_BYTES = 8;
const TYPE_FILE = "0";
const TYPE_FILE_OLD = "\0";
const TYPE_LINK = "2";
const TYPE_DIRECTORY = "5";
const SPACE = 0x20;

export class TarReader {
  readonly #sink: TarSink;
  readonly #header = Buffer.alloc(BLOCK_BYTES);
  #headerBytes = 0;
  /** The remaining bytes of the current file, excluding the padding to a block boundary. */
  #fileBytesLeft = 0;
  #paddingLeft = 0;
  #inFile = false;

  constructor(sink: TarSink) {
    this.#sink = sink;
  }

  write(chunk: Buffer): void {
    let offset = 0;
    while (offset < chunk.length) {
      if (this.#inFile) offset += this.#readFile(chunk.subarray(offset));
      else if (this.#paddingLeft > 0) offset += this.#skipPadding(chunk.length - offset);
      else offset += this.#readHeader(chunk.subarray(offset));
    }
  }

  /** @throws Failure `TAR_DAMAGED` if the archive ends within an entry. */
  end(): void {
    if (this.#inFile || this.#paddingLeft > 0 || this.#headerBytes > 0)
      throw new Failure("TAR_DAMAGED", "tar archive is truncated");
  }

  #readFile(bytes: Buffer): number {
    const taken = Math.min(bytes.length, this.#fileBytesLeft);
    if (taken > 0) this.#sink.data(bytes.subarray(0, taken));
    this.#fileBytesLeft -= taken;
    if (this.#fileBytesLeft === 0) this.#endFile();
    return taken;
  }

  #endFile(): void {
    this.#inFile = false;
    this.#sink.fileEnd();
  }

  #skipPadding(available: number): number {
    const skipped = Math.min(available, this.#paddingLeft);
    this.#paddingLeft -= skipped;
    return skipped;
  }

  #readHeader(bytes: Buffer): number {
    const taken = Math.min(bytes.length, BLOCK_BYTES - this.#headerBytes);
    bytes.copy(this.#header, this.#headerBytes, 0, taken);
    this.#headerBytes += taken;
    if (this.#headerBytes < BLOCK_BYTES) return taken;
    this.#headerBytes = 0;
    // An archive ends with two zero blocks, which only some PostgreSQL versions send.
    if (!this.#header.every((byte) => byte === 0)) this.#startEntry(this.#header);
    return taken;
  }

  #startEntry(header: Buffer): void {
    verifyChecksum(header);
    const name = safeName(readString(header, 0, NAME_BYTES));
    const sizeBytes = readNumber(header, 124, 12);
    const type = String.fromCharCode(header[156] ?? 0);
    if (type === TYPE_DIRECTORY) this.#sink.directory(name);
    else if (type === TYPE_LINK) this.#sink.link(name, readString(header, 157, NAME_BYTES));
    else if (type === TYPE_FILE || type === TYPE_FILE_OLD) this.#startFile(name, sizeBytes);
    else throw new Failure("TAR_DAMAGED", `tar entry ${name} has unexpected type ${JSON.stringify(type)}`);
  }

  #startFile(name: string, sizeBytes: number): void {
    this.#sink.fileStart(name, sizeBytes);
    this.#fileBytesLeft = sizeBytes;
    this.#paddingLeft = (BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES;
    this.#inFile = true;
    if (sizeBytes === 0) this.#endFile();
  }
}

/** Removes the trailing slash of a directory name. Rejects a name that escapes the target directory. */
function safeName(raw: string): string {
  const parts = raw.split("/").filter((part) => part !== "" && part !== ".");
  if (raw.startsWith("/") || parts.includes(".."))
    throw new Failure("TAR_DAMAGED", `tar entry ${JSON.stringify(raw)} points outside the target directory`);
  return parts.join("/");
}

function readString(header: Buffer, offset: number, bytes: number): string {
  const field = header.subarray(offset, offset + bytes);
  const end = field.indexOf(0);
  return field.toString("utf8", 0, end < 0 ? bytes : end);
}

/** Parses octal digits. A value too large for them is stored as big-endian binary, indicated by the top bit. */
function readNumber(header: Buffer, offset: number, bytes: number): number {
  if (((header[offset] ?? 0) & 0x80) !== 0) {
    const value = header.readBigUInt64BE(offset + bytes - 8);
    if (value > BigInt(Number.MAX_SAFE_INTEGER))
      throw new Failure("TAR_DAMAGED", `tar entry is too large: ${value} bytes`);
    return Number(value);
  }
  const digits = readString(header, offset, bytes).trim();
  if (!/^[0-7]+$/.test(digits))
    throw new Failure("TAR_DAMAGED", `tar header contains invalid number ${JSON.stringify(digits)}`);
  return Number.parseInt(digits, 8);
}

function verifyChecksum(header: Buffer): void {
  let sum = CHECKSUM_BYTES * SPACE;
  for (let offset = 0; offset < BLOCK_BYTES; offset++) {
    if (offset < CHECKSUM_OFFSET || offset >= CHECKSUM_OFFSET + CHECKSUM_BYTES) sum += header[offset] ?? 0;
  }
  if (readNumber(header, CHECKSUM_OFFSET, CHECKSUM_BYTES) !== sum)
    throw new Failure("TAR_DAMAGED", "tar header has an incorrect checksum");
}
