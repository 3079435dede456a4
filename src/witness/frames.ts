/**
 * The server side of PostgreSQL's message framing.
 * https://www.postgresql.org/docs/current/protocol-message-formats.html
 */
import type { Socket } from "node:net";

/** No client of a witness sends a larger message. */
const MESSAGE_BYTES_MAX = 64 * 1024;
const TEXT_OID = 25;

export function frame(messageType: string, body: Buffer = Buffer.alloc(0)): Buffer {
  const head = Buffer.alloc(5);
  head.write(messageType);
  head.writeUInt32BE(body.length + 4, 1);
  return Buffer.concat([head, body]);
}

/**
 * Calls back for each complete message, in order. Messages have no type byte until `endStartup` is called after
 * startup.
 */
export class FrameReader {
  private rest = Buffer.alloc(0);
  private hasTypeByte = false;

  constructor(
    private readonly socket: Socket,
    private readonly onMessage: (messageType: string, body: Buffer) => void,
  ) {
    socket.on("data", this.read);
  }

  /** Stops reading. Returns false if bytes were received beyond the last message, and discards them. */
  detach(): boolean {
    this.socket.off("data", this.read);
    const isEmpty = this.rest.length === 0;
    this.rest = Buffer.alloc(0);
    return isEmpty;
  }

  endStartup(): void {
    this.hasTypeByte = true;
  }

  private readonly read = (data: Buffer): void => {
    this.rest = Buffer.concat([this.rest, data]);
    for (;;) {
      const at = this.hasTypeByte ? 1 : 0;
      if (this.rest.length < at + 4) return;
      const length = this.rest.readUInt32BE(at);
      if (length < 4 || length > MESSAGE_BYTES_MAX) {
        this.socket.destroy();
        return;
      }
      if (this.rest.length < at + length) return;
      const messageType = at === 0 ? "" : this.rest.toString("latin1", 0, 1);
      const body = this.rest.subarray(at + 4, at + length);
      this.rest = this.rest.subarray(at + length);
      this.onMessage(messageType, body);
    }
  };
}

/** Builds a complete result with one row of text columns. */
export function singleRowResult(names: readonly string[], row: readonly (string | null)[], command: string): Buffer {
  return Buffer.concat([rowDescription(names), dataRow(row), commandComplete(command)]);
}

export function rowDescription(names: readonly string[]): Buffer {
  const columns = names.map((name) => {
    const rest = Buffer.alloc(18);
    rest.writeInt32BE(TEXT_OID, 6);
    rest.writeInt16BE(-1, 10);
    rest.writeInt32BE(-1, 12);
    return Buffer.concat([Buffer.from(`${name}\0`), rest]);
  });
  return frame("T", Buffer.concat([encodeCount(names.length), ...columns]));
}

export function dataRow(row: readonly (string | null)[]): Buffer {
  const cells = row.map((cell) => {
    const length = Buffer.alloc(4);
    length.writeInt32BE(cell === null ? -1 : Buffer.byteLength(cell));
    return Buffer.concat([length, Buffer.from(cell ?? "")]);
  });
  return frame("D", Buffer.concat([encodeCount(row.length), ...cells]));
}

export function commandComplete(command: string): Buffer {
  return Buffer.concat([frame("C", Buffer.from(`${command}\0`)), frame("Z", Buffer.from("I"))]);
}

export function errorResponse(code: string, text: string): Buffer {
  return frame("E", Buffer.from(`SERROR\0VERROR\0C${code}\0M${text}\0\0`));
}

function encodeCount(items: number): Buffer {
  const count = Buffer.alloc(2);
  count.writeUInt16BE(items);
  return count;
}
