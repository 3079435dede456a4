import { isIP } from "node:net";
import {
  ChannelCredentials,
  type ChannelOptions,
  Client,
  type ClientUnaryCall,
  logVerbosity,
  Metadata,
  type ServiceError,
  setLogVerbosity,
  status,
} from "@grpc/grpc-js";
import { formatHostPort } from "../platform/host_port.js";
import type { RawMethod } from "./calls.js";
import { LocalCredentials } from "./local_credentials.js";
import { namedTarget } from "./name_resolver.js";
import { type DialTls, describeUntrustedPeer, dialCredentials, serverName } from "./tls.js";
import { WIRE_LIMITS } from "./wire/limits.js";

// grpc-js would write its own lines to stderr, in the middle of the JSON log. Every error is also returned to the
// caller.
setLogVerbosity(logVerbosity.NONE);

const CHANNEL_OPTIONS: ChannelOptions = Object.freeze({
  // With the default limit of 120 s, a peer that restarts could go unnoticed for that long.
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 250,
  // Needed only for channels without a subscription. A subscription detects missing heartbeats itself.
  "grpc.keepalive_time_ms": 30_000,
  "grpc.keepalive_timeout_ms": 5_000,
  "grpc.max_receive_message_length": WIRE_LIMITS.messageBytes,
  "grpc.max_send_message_length": WIRE_LIMITS.messageBytes,
  // Only the core may decide to repeat a Recruit or Promote.
  "grpc.enable_retries": 0,
  // A replacement channel must open a new connection and not reuse the half-open one from a shared pool.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_http_proxy": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.enable_channelz": 0,
});

export interface ChannelTarget {
  readonly host: string;
  readonly port: number;
  /** Null disables TLS. */
  readonly tls: DialTls | null;
  /** For loopback without TLS: the server process must belong to the current user or root. */
  readonly fromOwnUser?: boolean;
  /** An additional user that may own the server process. */
  readonly sidecarUser?: number;
  /** Fails open calls when pings go unanswered for this long. A host that lost power sends no RST. */
  readonly silenceMs?: number;
}

/** No released sidecar limits the rate of pings. */
const PING_EVERY_MS = 200;

export function openChannel({ host, port, tls, fromOwnUser = false, sidecarUser, silenceMs }: ChannelTarget): Client {
  const options: ChannelOptions = {
    ...CHANNEL_OPTIONS,
    ...(silenceMs === undefined
      ? {}
      : { "grpc.keepalive_time_ms": PING_EVERY_MS, "grpc.keepalive_timeout_ms": silenceMs - PING_EVERY_MS }),
  };
  const target = isIP(host) === 0 ? namedTarget(host, port) : formatHostPort(host, port);
  if (tls === null) {
    const credentials = fromOwnUser ? new LocalCredentials(sidecarUser) : ChannelCredentials.createInsecure();
    return new Client(target, credentials, options);
  }
  return new Client(target, dialCredentials(tls), {
    ...options,
    "grpc.ssl_target_name_override": serverName(tls),
  });
}

export type Reply = { readonly ok: true; readonly bytes: Buffer } | ({ readonly ok: false } & Failure);

export interface UnaryCall {
  readonly channel: Client;
  readonly method: RawMethod;
  readonly bytes: Buffer;
  readonly deadlineMs: number;
}

/** Fails immediately if the channel cannot connect, otherwise at the deadline. Calls `done` exactly once. */
export function callUnary(
  { channel, method, bytes, deadlineMs }: UnaryCall,
  done: (r: Reply) => void,
): ClientUnaryCall {
  return channel.makeUnaryRequest(
    method.path,
    method.requestSerialize,
    method.responseDeserialize,
    bytes,
    new Metadata(),
    { deadline: Date.now() + deadlineMs },
    (error: ServiceError | null, response?: Buffer) => {
      if (error === null && response !== undefined) done({ ok: true, bytes: response });
      else done({ ok: false, ...failure(error?.code, error?.details) });
    },
  );
}

export interface Failure {
  /**
   * `refused`: the server is reachable but rejected the call, for example because it belongs to another cluster.
   * `untrusted`: one side does not trust the other's certificate, so nothing else is known. `lost`: any other failure.
   */
  readonly kind: "lost" | "refused" | "untrusted";
  readonly reason: string;
  /** The server does not implement the RPC: it runs an older version, or is not a sidecar. */
  readonly unimplemented?: true | undefined;
  /** The client may not send this request, so it was not executed. */
  readonly denied?: true | undefined;
  /** The server runs this version of Quorate, which is too old. */
  readonly unsupportedVersion?: string | undefined;
}

const UNIMPLEMENTED_MESSAGE = "request not supported: the server runs an older Quorate version or is not a sidecar";

/** Converts a gRPC status into a failure with a message for operators. */
export function failure(code: status | undefined, details: string | undefined): Failure {
  const detail = details === undefined || details === "" ? "no details available" : details;
  switch (code) {
    case status.FAILED_PRECONDITION:
      return { kind: "refused", reason: detail };
    case status.PERMISSION_DENIED:
      return { kind: "refused", reason: detail, denied: true };
    case status.UNAUTHENTICATED:
      return { kind: "untrusted", reason: detail };
    case status.DEADLINE_EXCEEDED:
      return { kind: "lost", reason: "request timed out" };
    case status.UNAVAILABLE: {
      const untrusted = describeUntrustedPeer(detail);
      if (untrusted !== undefined) return { kind: "untrusted", reason: untrusted };
      return { kind: "lost", reason: describeConnectionError(detail) };
    }
    case status.CANCELLED:
      return { kind: "lost", reason: "call was canceled" };
    case status.UNIMPLEMENTED:
      return { kind: "lost", reason: UNIMPLEMENTED_MESSAGE, unimplemented: true };
    default:
      return { kind: "lost", reason: detail };
  }
}

/**
 * Whether a failure differs enough from the last reported one to be reported too. An untrusted peer occasionally
 * appears lost, when the connection closes before either side has seen a certificate. Reporting that would make the two
 * messages alternate forever.
 */
export function isNewFailure({ kind, reason, unsupportedVersion }: Failure, reported: Failure | null): boolean {
  if (reported === null) return true;
  if (unsupportedVersion !== undefined) return unsupportedVersion !== reported.unsupportedVersion;
  if (kind === "untrusted") return reported.kind !== "untrusted" || reported.reason !== reason;
  return kind !== reported.kind && !(kind === "lost" && reported.kind === "untrusted");
}

/**
 * Messages for connection errors. grpc-js wraps the system error in its own text ("No connection established. Last
 * error: Error: connect ECONNREFUSED ... Resolution note: ").
 */
const SYSTEM_ERRORS: readonly (readonly [RegExp, (address: string) => string])[] = [
  [
    /\bECONNREFUSED\b/,
    (address) => `connection refused by ${address} (the sidecar is not running or uses another port)`,
  ],
  [/\b(?:EHOSTUNREACH|ENETUNREACH)\b/, (address) => `no route to ${address} (check the host and the network)`],
  [/\bETIMEDOUT\b/, (address) => `connection to ${address} timed out (check the host and the firewall)`],
  [/\b(?:ECONNRESET|EPIPE)\b/, () => "connection reset by peer (the sidecar exited or the network failed)"],
  [
    /\bFailed to connect\b/,
    () => "connection closed immediately (check that a sidecar listens on this port and whether it requires `tls`)",
  ],
  [/\bConnection dropped\b/, () => "connection lost (the sidecar exited or the network failed)"],
];

export function isUnresolved(details: string): boolean {
  return details.includes("Name resolution failed for target");
}

/** @param details the details of an UNAVAILABLE status. Text that does not come from grpc-js is passed through. */
export function describeConnectionError(details: string): string {
  const name = /Name resolution failed for target (?:dns:)?(.+):\d+/.exec(details)?.[1];
  if (name !== undefined) return `connection failed: could not resolve host name ${name} (check the host name and DNS)`;
  const address = /\bconnect E[A-Z]+ (\S+?)\.?(?:\s|$)/.exec(details)?.[1] ?? "the remote host";
  const known = SYSTEM_ERRORS.find(([pattern]) => pattern.test(details));
  return `connection failed: ${known === undefined ? stripGrpcWrapper(details) : known[1](address)}`;
}

function stripGrpcWrapper(details: string): string {
  return details
    .replace(/^No connection established\. Last error: (?:Error: )?/, "")
    .replace(/\.? ?Resolution note: *$/, "");
}

/** The IP address of a host name, taken from the last successful connection. */
export interface KnownAddress {
  readonly ip: string;
  /** Whether the peer is currently reachable at this address. */
  readonly current: boolean;
}

/**
 * Extracts the IP address from `10.0.0.1:7432` or `[fd00::1]:7432`. Null for anything else, such as the host name of a
 * call that never connected.
 */
export function parsePeerIp(peer: string): string | null {
  const [, ipv6, ipv4] = /^(?:\[(.+)\]|([^:]+)):\d+$/.exec(peer) ?? [];
  const ip = ipv6 ?? ipv4 ?? "";
  return isIP(ip) === 0 ? null : ip;
}
