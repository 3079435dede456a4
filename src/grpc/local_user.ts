/**
 * Identifies the user at the other end of a loopback connection. Without TLS this replaces certificates: other local
 * users must not run administrative commands or impersonate a node. It works only on Linux; elsewhere every user is
 * trusted.
 */
import { closeSync, openSync, read } from "node:fs";
import type { Socket as NetSocket } from "node:net";
import { promisify } from "node:util";

const readPart = promisify(read);

const TABLES = ["/proc/net/tcp", "/proc/net/tcp6"];
/** `::1`, the only IPv6 loopback address. */
const LOOPBACK_IPV6 = "00000000000000000000000001000000";
/**
 * The kernel generates one page of lines at a time. Smaller reads could miss a socket while others on its port are
 * closing.
 */
const PAGE_BYTES = 4096;

/** A line of /proc/net/tcp: https://docs.kernel.org/networking/proc_net_tcp.html */
interface Socket {
  readonly local: string;
  readonly remote: string;
  readonly uid: number;
  readonly inode: string;
}

/** The values shown for a socket that no process owns, or none yet. */
const UNOWNED = { uid: 0, inode: "0" };

/** Finds the peer's socket. Undefined if the connection is closed. */
async function findPeerSocket(socket: NetSocket): Promise<Socket | undefined> {
  const local = formatEndpoint(socket.localAddress, socket.localPort);
  const remote = formatEndpoint(socket.remoteAddress, socket.remotePort);
  if (local === null || remote === null || socket.destroyed) return undefined;
  // Generating a table takes the kernel milliseconds even with few sockets, so read the second one only if needed.
  for (const path of TABLES) {
    for await (const lines of pagesOf(path)) {
      if (socket.destroyed) return undefined;
      const entries = lines.filter((line) => line.includes(`${remote} `)).map(socketOf);
      const entry = entries.find((each) => each.local.endsWith(remote) && each.remote.endsWith(local));
      if (entry !== undefined) return entry;
    }
  }
  return undefined;
}

/** Yields the complete lines of each page. The kernel generates them as they are read. */
async function* pagesOf(path: string): AsyncGenerator<readonly string[], void, undefined> {
  let table: number;
  try {
    table = openSync(path, "r");
  } catch {
    return;
  }
  try {
    const part = Buffer.allocUnsafe(PAGE_BYTES);
    for (let rest = ""; ;) {
      const { bytesRead } = await readPart(table, part, 0, PAGE_BYTES, null);
      if (bytesRead === 0) return;
      const lines = `${rest}${part.toString("latin1", 0, bytesRead)}`.split("\n");
      rest = lines.pop() ?? "";
      yield lines;
    }
  } finally {
    closeSync(table);
  }
}

function socketOf(line: string): Socket {
  const [, local = "", remote = "", , , , , uid = "", , inode = ""] = line.trim().split(/\s+/);
  return { local, remote, uid: Number(uid), inode };
}

/**
 * Formats an endpoint as in /proc/net/tcp. For IPv4 this is the suffix that both tables have in common. The kernel
 * prints each group of four bytes in host byte order, which is assumed to be little-endian.
 */
function formatEndpoint(address: string | undefined, port: number | undefined): string | null {
  if (address === undefined || port === undefined) return null;
  const bytes = /(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(address)?.slice(1).reverse();
  const hex = (value: number, digits: number) => value.toString(16).toUpperCase().padStart(digits, "0");
  const ip = bytes === undefined ? LOOPBACK_IPV6 : bytes.map((byte) => hex(Number(byte), 2)).join("");
  return `${ip}:${hex(port, 4)}`;
}

/**
 * If the peer has reset the connection during the lookup, the line may be that of a new one with the same endpoints. This
 * asks the kernel: Node.js caches `remoteAddress`, and notices a reset only once it has read the data before it.
 */
function isConnected(socket: NetSocket): boolean {
  const { _handle: handle } = socket as { readonly _handle?: { getpeername(result: object): number } | null };
  return handle?.getpeername({}) === 0;
}

/** Whether this platform exposes the owner of a connection. */
const canIdentifyUsers = process.platform === "linux";

export const GONE = "connection was closed";

/**
 * Returns an error if the process at the other end belongs to an untrusted user. Root is trusted, because it can do
 * anything anyway.
 */
export async function checkPeerUser(socket: NetSocket, sidecarUser = process.geteuid?.()): Promise<string | undefined> {
  if (!canIdentifyUsers) return undefined;
  const { uid, inode } = (await findPeerSocket(socket)) ?? UNOWNED;
  if (inode === UNOWNED.inode || !isConnected(socket)) return GONE;
  if (uid === 0 || uid === process.geteuid?.() || uid === sidecarUser) return undefined;
  return (
    `the peer process belongs to user ID ${uid}; without \`tls\`, sidecars on loopback trust only their own user ` +
    `(ID ${sidecarUser}) and root`
  );
}
