import { isIP, isIPv6 } from "node:net";
import { domainToASCII } from "node:url";

/** Allows `_`, which occurs in Docker and Windows host names, and the trailing dot of a fully qualified name. */
const HOST_NAME = /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9])?\.?$/;

/** Four numbers, as in an IPv4 address. */
const DOTTED_QUAD = /^\d+(\.\d+){3}$/;

function isHost(text: string): boolean {
  if (isIP(text) !== 0) return true;
  return DOTTED_QUAD.test(text) ? text.split(".").every(isOctet) : HOST_NAME.test(text);
}

/** Resolvers parse an octet with a leading 0 as octal: 01 is 1, but 010 is 8. */
function isOctet(digits: string): boolean {
  return Number(digits) < (digits.startsWith("0") ? 8 : 256);
}

/** Parses a host name or IP address. An IPv6 address may be in brackets. Returns a hint for invalid input. */
export function readHost(value: unknown): { readonly host: string } | { readonly hint: string } {
  // YAML parses an unquoted `[fe80::1]` as a list.
  const inner = Array.isArray(value) && value.length === 1 ? `[${String(value[0])}]` : value;
  if (typeof inner !== "string") return { hint: "use a host name or IP address" };
  const text = inner.trim();
  const bare = /^\[(.*)\]$/.exec(text)?.[1] ?? text;
  if (bare === text ? isHost(text) : isIPv6(bare)) return { host: bare };
  return { hint: hostHint(text) };
}

function hostHint(text: string): string {
  const stripped = text
    .replace(/^[A-Za-z][A-Za-z0-9+.-]*:\/\//, "")
    .replace(/\/.*$/, "")
    .replace(/^\[(.*)\](:\d+)?$/, "$1");
  const host = isHost(stripped) ? stripped : stripped.replace(/:\d*$/, "");
  if (host !== text && isHost(host)) return `use only ${host}, and set any port with its own key`;
  if (DOTTED_QUAD.test(host))
    return "each part of an IPv4 address must be a number from 0 to 255, without leading zeros";
  const ascii = domainToASCII(text);
  if (ascii !== "" && isHost(ascii)) return `use the ASCII form of this name, ${ascii}`;
  return "use a single host name or IP address, consisting of letters, digits, `-`, `_` and dots";
}

/** Normalizes a host name or address for comparison. */
function canonical(host: string): string {
  // Avoid isIPv6 where possible: Node.js compiles a large regular expression for it, which costs more than everything
  // else here.
  if (!host.includes(":") || !isIPv6(host)) return host.toLowerCase().replace(/\.$/, "");
  const [address = "", ...zone] = host.toLowerCase().split("%");
  return [new URL(`http://[${address}]`).hostname.slice(1, -1), ...zone].join("%");
}

/** Whether only this machine can reach the host. */
export function isLoopback(host: string): boolean {
  const name = canonical(host);
  return name === "localhost" || name === "::1" || /^127(\.\d{1,3}){3}$/.test(name);
}

/** Whether two hosts share one port space. 127.0.0.2 has its own; `localhost` may mean 127.0.0.1 or ::1. */
export function sameAddress(a: string, b: string): boolean {
  const address = (host: string) => (["localhost", "::1"].includes(canonical(host)) ? "127.0.0.1" : canonical(host));
  return address(a) === address(b);
}

/** Whether both are the same machine, judging by their names only. */
export function sameMachine(a: string, b: string): boolean {
  return sameAddress(a, b) || (isLoopback(a) && isLoopback(b));
}

/** Whether a node's host is this machine. `localNames` holds the names and addresses of this machine. */
export function isOnThisHost(host: string, localNames: readonly string[]): boolean {
  return isLoopback(host) || localNames.some((name) => canonical(name) === canonical(host));
}
