/**
 * Serves the WAL of a witness to a candidate, whose walreceiver streams it as from any standby
 * (design/elections.md#candidate-selection). Only candidates need it, so it is available only while the
 * witness has stopped replication.
 */

import { constants, X509Certificate } from "node:crypto";
import { createServer, type Server, type Socket } from "node:net";
import { createSecureContext, type SecureContext, TLSSocket } from "node:tls";
import { formatLsn, type Lsn, parseLsn } from "../core/wal/lsn.js";
import type { Term } from "../core/wal/position.js";
import { Periodic } from "../platform/periodic.js";
import { channelBindingData } from "../platform/tls/channel_binding.js";
import { formatHistoryFile, historyFileName } from "../postgres/data_directory/history_file.js";
import { type ServedWal, trackBufferGarbage } from "../postgres/wal_stream/stream.js";
import {
  commandComplete,
  dataRow,
  errorResponse,
  FrameReader,
  frame,
  rowDescription,
  singleRowResult,
} from "./frames.js";
import type { WitnessTls } from "./options.js";
import { ScramServer } from "./scram_server.js";

const SSL_REQUEST = 80877103;
const GSS_REQUEST = 80877104;
const CHUNK_BYTES = 128 * 1024;
const KEEPALIVE_MS = 1_000;
/** The authentication timeout, measured from the start of the connection regardless of client activity. */
export const AUTHENTICATION_TIMEOUT_MS = 10_000;
/** Each candidate needs one. The limit keeps file descriptors free for WAL segments. */
export const CONNECTIONS_MAX = 64;

export interface WalsenderOptions {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** Returns null while the password is unknown. */
  readonly password: () => string | null;
  /** Returns the WAL store while replication is stopped, otherwise null. */
  readonly wal: () => ServedWal | null;
  readonly tls?: WitnessTls | undefined;
  readonly warn: (text: string, cause: unknown) => void;
}

export class Walsender {
  private readonly server: Server;
  private readonly connections = new Map<Socket, Connection>();

  constructor(private readonly options: WalsenderOptions) {
    this.server = createServer((socket) => {
      this.connections.set(socket, new Connection(socket, options));
      socket.once("close", () => this.connections.delete(socket));
      if (this.connections.size > CONNECTIONS_MAX) this.evict();
    });
  }

  /**
   * Closes the oldest unauthenticated connection of the address that has the most. To refuse the new one instead would
   * let idle clients lock a candidate out.
   */
  private evict(): void {
    const waiting = [...this.connections]
      .filter(([, { isAuthenticated }]) => !isAuthenticated)
      .map(([socket]) => socket);
    const count = ({ remoteAddress }: Socket) => waiting.filter((each) => each.remoteAddress === remoteAddress).length;
    const socket = waiting.reduce((worst, each) => (count(each) > count(worst) ? each : worst));
    this.connections.delete(socket);
    socket.destroy();
  }

  async start(): Promise<void> {
    const { host, port } = this.options;
    await new Promise<void>((resolve, reject) => {
      this.server.once("error", reject);
      // Without a host, Node.js falls back to IPv4 if IPv6 is unavailable.
      this.server.listen(host === "::" ? { port } : { host, port }, () => {
        this.server.off("error", reject);
        resolve();
      });
    });
    this.server.on("error", (error) =>
      this.options.warn("witness could not accept a connection on its replication port", error),
    );
  }

  /** Closes all connections, because the WAL is about to change. */
  end(): void {
    for (const socket of this.connections.keys()) socket.destroy();
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    this.end();
    await closed;
  }
}

interface ServerCertificate {
  readonly secureContext: SecureContext;
  readonly bindingData: Buffer | null;
}

const certificates = new WeakMap<object, ServerCertificate>();

function serverCertificate(tls: WitnessTls): ServerCertificate {
  const material = tls.certificates.current();
  const { cert, key } = material;
  const certificate = certificates.get(material) ?? {
    secureContext: createSecureContext({ cert, key, secureOptions: constants.SSL_OP_NO_TICKET }),
    bindingData: channelBindingData(new X509Certificate(cert)),
  };
  certificates.set(material, certificate);
  return certificate;
}

class Connection {
  private frames: FrameReader;
  /** Null while the connection is not encrypted. */
  private certificate: ServerCertificate | null = null;
  private scram: ScramServer | null = null;
  /** Whether the client has authenticated. */
  isAuthenticated = false;
  /** Handles the standby's CopyDone at the end of a timeline. */
  private onCopyDone: (() => void) | null = null;

  constructor(
    private socket: Socket,
    private readonly options: WalsenderOptions,
  ) {
    socket.setNoDelay(true).on("error", () => undefined);
    const deadline = setTimeout(() => {
      if (!this.isAuthenticated) socket.destroy();
    }, AUTHENTICATION_TIMEOUT_MS).unref();
    socket.once("close", () => clearTimeout(deadline));
    this.frames = new FrameReader(socket, (messageType, body) => this.handleMessage(messageType, body));
  }

  private handleMessage(messageType: string, body: Buffer): void {
    // A rejected client gets no second attempt.
    if (this.socket.writableEnded) return void this.socket.destroy();
    if (messageType === "") return this.handleStartup(body);
    if (messageType === "p") return this.authenticate(body);
    if (!this.isAuthenticated || messageType === "X") return void this.socket.destroy();
    if (messageType === "c") return this.onCopyDone?.();
    if (messageType === "Q") this.executeCommand(body.toString("utf8").replace(/\0.*$/s, ""));
  }

  private handleStartup(body: Buffer): void {
    const code = body.length >= 4 ? body.readUInt32BE(0) : 0;
    const { tls } = this.options;
    if (code === SSL_REQUEST && tls !== undefined && this.certificate === null) return this.startTls(tls);
    if (code === SSL_REQUEST || code === GSS_REQUEST) return void this.socket.write("N");
    this.frames.endStartup();
    if (tls?.isRequired === true && this.certificate === null)
      return this.refuse("28000", "the witness accepts only encrypted connections");
    const parameters = body.toString("utf8", 4).split("\0");
    const user = parameters[parameters.indexOf("user") + 1];
    const password = this.options.password();
    if (password === null || user !== this.options.user || this.options.wal() === null)
      return this.refuse("57P03", "the witness is not serving WAL at this time, or does not recognize this role");
    this.scram = new ScramServer(password, this.certificate?.bindingData ?? null);
    const mechanisms = Buffer.from(`${this.scram.mechanisms.join("\0")}\0\0`);
    this.socket.write(frame("R", Buffer.concat([encodeInt32(10), mechanisms])));
  }

  private startTls(tls: WitnessTls): void {
    const plain = this.socket;
    // Bytes that follow the request were not encrypted, and may have been inserted on the way.
    if (!this.frames.detach()) return void plain.destroy();
    this.certificate = serverCertificate(tls);
    plain.write("S");
    this.socket = new TLSSocket(plain, { isServer: true, secureContext: this.certificate.secureContext });
    this.socket.on("error", () => plain.destroy());
    this.frames = new FrameReader(this.socket, (messageType, body) => this.handleMessage(messageType, body));
  }

  private authenticate(body: Buffer): void {
    const { scram } = this;
    if (scram === null || this.isAuthenticated) return void this.socket.destroy();
    // Only the initial response contains a NUL, after the mechanism. A length of four bytes follows.
    const nameEnd = body.indexOf(0);
    const isInitialResponse = nameEnd >= 0;
    const first = isInitialResponse
      ? scram.first(body.toString("utf8", 0, nameEnd), body.toString("utf8", nameEnd + 5))
      : null;
    if (first !== null) return void this.socket.write(frame("R", Buffer.concat([encodeInt32(11), Buffer.from(first)])));
    const last = isInitialResponse ? null : scram.final(body.toString("utf8"));
    const version = this.options.wal()?.serverVersion;
    if (last === null || version === undefined) return this.refuse("28P01", "password authentication failed");
    this.isAuthenticated = true;
    const parameterStatus = (name: string, value: string) => frame("S", Buffer.from(`${name}\0${value}\0`));
    this.socket.write(
      Buffer.concat([
        frame("R", Buffer.concat([encodeInt32(12), Buffer.from(last)])),
        frame("R", encodeInt32(0)),
        parameterStatus("server_version", version),
        parameterStatus("client_encoding", "UTF8"),
        parameterStatus("integer_datetimes", "on"),
        frame("Z", Buffer.from("I")),
      ]),
    );
  }

  private refuse(code: string, text: string): void {
    this.socket.end(errorResponse(code, text));
  }

  private executeCommand(command: string): void {
    const wal = this.options.wal();
    const position = wal?.position ?? null;
    if (wal === null || position === null)
      return this.refuse("57P01", "the witness has resumed following a leader and no longer serves WAL");
    if (command.startsWith("IDENTIFY_SYSTEM")) {
      const row = [wal.systemIdentifier, String(position.timeline), formatLsn(position.lsn), null];
      this.socket.write(singleRowResult(["systemid", "timeline", "xlogpos", "dbname"], row, "IDENTIFY_SYSTEM"));
      return;
    }
    const requestedTimeline = /^TIMELINE_HISTORY (\d+)/.exec(command)?.[1];
    if (requestedTimeline !== undefined) {
      const row = [historyFileName(BigInt(requestedTimeline)), historyText(wal, BigInt(requestedTimeline))];
      this.socket.write(singleRowResult(["filename", "content"], row, "TIMELINE_HISTORY"));
      return;
    }
    const [, from, timeline] = /^START_REPLICATION .*?([0-9A-F]+\/[0-9A-F]+) TIMELINE (\d+)/.exec(command) ?? [];
    if (from === undefined || timeline === undefined) {
      this.socket.write(
        Buffer.concat([
          errorResponse("0A000", `command is not supported by a witness: ${command}`),
          frame("Z", Buffer.from("I")),
        ]),
      );
      return;
    }
    this.send(wal, BigInt(timeline), parseLsn(from)).catch((error: unknown) => {
      this.options.warn("could not send WAL to a candidate in a leader election; the election may be delayed", error);
      this.socket.destroy();
    });
  }

  private async send(wal: ServedWal, timeline: Term, from: Lsn): Promise<void> {
    const { history, position } = wal;
    const ancestor = history.ancestors.findIndex((before) => before.timeline === timeline);
    const end = history.ancestors[ancestor]?.end ?? position?.lsn ?? 0n;
    const isKnown = ancestor >= 0 || timeline === history.timeline;
    if (!isKnown || from < wal.from)
      return this.refuse("58P01", `requested WAL ${formatLsn(from)} of timeline ${timeline} has already been removed`);
    this.socket.write(frame("W", Buffer.from([0, 0, 0])));
    await this.sendUpTo(wal, from, end);
    if (ancestor < 0) return this.sendKeepalives(end);
    const next = history.ancestors[ancestor + 1]?.timeline ?? history.timeline;
    this.onCopyDone = () => {
      this.onCopyDone = null;
      const row = dataRow([String(next), formatLsn(end)]);
      const text = Buffer.concat([rowDescription(["next_tli", "next_tli_startpos"]), row]);
      this.socket.write(Buffer.concat([text, frame("C", Buffer.from("SELECT\0")), commandComplete("START_STREAMING")]));
    };
    this.socket.write(frame("c"));
  }

  private async sendUpTo(wal: ServedWal, from: Lsn, end: Lsn): Promise<void> {
    for (let at = from; at < end && !this.socket.destroyed;) {
      const length = end - at < CHUNK_BYTES ? Number(end - at) : CHUNK_BYTES;
      const bytes = await wal.read(at, length);
      if (bytes.length === 0) throw new Error(`no WAL found at ${formatLsn(at)}`);
      if (!this.socket.write(frame("d", Buffer.concat([walHeader(at, end), bytes])))) await drained(this.socket);
      at += BigInt(bytes.length);
      trackBufferGarbage(bytes.length);
    }
  }

  /** Sends keepalives until the standby has replayed everything and disconnects. */
  private sendKeepalives(end: Lsn): void {
    const timer = new Periodic(() => this.socket.write(frame("d", keepalive(end))), {
      intervalMs: KEEPALIVE_MS,
    }).start();
    this.socket.once("close", () => void timer.stop());
  }
}

/**
 * A standby requests the history of every timeline up to the latest, including unused ones, and retries forever if one
 * is missing. A file with only a comment satisfies it (design/postgres.md#trap-10).
 */
function historyText({ history, serverVersion }: ServedWal, requestedTimeline: Term): string {
  const isUsed =
    requestedTimeline === history.timeline || history.ancestors.some(({ timeline }) => timeline === requestedTimeline);
  if (!isUsed) return "# no leader used this timeline\n";
  const ancestors = history.ancestors.filter(({ timeline }) => timeline < requestedTimeline);
  return formatHistoryFile({ timeline: requestedTimeline, ancestors }, Number.parseInt(serverVersion, 10));
}

function encodeInt32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function walHeader(at: Lsn, end: Lsn): Buffer {
  const header = Buffer.alloc(25);
  header.write("w");
  header.writeBigUInt64BE(at, 1);
  header.writeBigUInt64BE(end, 9);
  return header;
}

function keepalive(end: Lsn): Buffer {
  const message = Buffer.alloc(18);
  message.write("k");
  message.writeBigUInt64BE(end, 1);
  return message;
}

function drained(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const onReady = () => {
      socket.off("drain", onReady).off("close", onReady);
      resolve();
    };
    if (socket.destroyed) resolve();
    else socket.on("drain", onReady).on("close", onReady);
  });
}
