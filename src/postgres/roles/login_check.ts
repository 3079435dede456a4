/**
 * Determines, for each way in which a role can currently log in, whether the same client can log in under new
 * pg_hba.conf rules.
 */

import { BlockList, isIP } from "node:net";
import { lookUp } from "../../core/lookup.js";
import type { HbaRule, PasswordKind, RoleLogin } from "../sql/authentication.js";

/** One rule under which a role can currently log in. */
export interface LoginPath {
  /** `remote`: over TCP from other hosts. */
  readonly from: "remote" | "loopback" | "socket";
  readonly method: string;
  /** `needs_password`: the client must start sending the role's password. */
  readonly outcome: "accepted" | "needs_password" | "rejected";
  /** The authentication methods of the new rules that can match such a client. */
  readonly methodsAfter: readonly string[];
}

/** The kinds of stored password that each method can verify. */
const VERIFIES: Readonly<Record<string, readonly PasswordKind[]>> = {
  "scram-sha-256": ["scram"],
  md5: ["scram", "md5"],
  password: ["scram", "md5"],
};
/** Methods in which the client presents no credential. */
const WITHOUT_CREDENTIAL = ["trust", "peer", "ident"];

export const usesPassword = (method: string): boolean => Object.hasOwn(VERIFIES, method);

/**
 * Returns an empty list if the role cannot currently log in. @param passwordAfter the role's password under the new
 * rules.
 */
export function loginPaths({ password, before, after }: RoleLogin, passwordAfter: PasswordKind): readonly LoginPath[] {
  const works = ({ method }: HbaRule) =>
    method !== "reject" && (password === "unknown" || (lookUp(VERIFIES, method)?.includes(password) ?? true));
  return reachable(before)
    .filter(works)
    .map((rule) => {
      const onlyLocal = rule.assumed === true && after.every((each) => originOf(each) !== "remote");
      const from = onlyLocal ? "loopback" : originOf(rule);
      // The new server does not know the address of a client on the old server's host.
      const candidates = from === "remote" ? reachable(after, rule) : reachable(after);
      const methodsAfter = candidates.filter(({ type }) => type !== "local" || from === "socket").map((r) => r.method);
      const verified = methodsAfter.some((method) => lookUp(VERIFIES, method)?.includes(passwordAfter));
      const accepted =
        methodsAfter.includes("trust") || (usesPassword(rule.method) ? verified : methodsAfter.includes(rule.method));
      const otherwise = verified && WITHOUT_CREDENTIAL.includes(rule.method) ? "needs_password" : "rejected";
      return { from, method: rule.method, outcome: accepted ? "accepted" : otherwise, methodsAfter };
    });
}

/**
 * Removes rules that are shadowed by an earlier rule, since the first match wins.
 * @param clients restricts the analysis to clients that match this rule.
 */
function reachable(rules: readonly HbaRule[], clients?: HbaRule): readonly HbaRule[] {
  const relevant = rules.filter((rule) => clients === undefined || overlap(rule, clients));
  const shadows = (earlier: HbaRule, rule: HbaRule) =>
    [rule, clients ?? rule].some((each) => coversType(earlier, each)) &&
    [rule, clients ?? rule].some((each) => coversAddress(earlier, each));
  return relevant.filter((rule, index) => !relevant.slice(0, index).some((earlier) => shadows(earlier, rule)));
}

function coversType(wide: HbaRule, narrow: HbaRule): boolean {
  return wide.type === narrow.type || (wide.type === "host" && narrow.type !== "local");
}

function coversAddress(wide: HbaRule, narrow: HbaRule): boolean {
  if (wide.address === "all" || wide.address === narrow.address) return true;
  const [outer, inner] = [networkOf(wide), networkOf(narrow)];
  if (outer === null || inner === null || outer.family !== inner.family || outer.prefix > inner.prefix) return false;
  const list = new BlockList();
  list.addSubnet(outer.address, outer.prefix, outer.family);
  return list.check(inner.address, inner.family);
}

/** Whether a rule can match one of the remote clients. A host name or `samenet` may match any address. */
function overlap(rule: HbaRule, clients: HbaRule): boolean {
  if (originOf(rule) !== "remote") return false;
  if (rule.type === `hostno${clients.type.slice(4)}` || clients.type === `hostno${rule.type.slice(4)}`) return false;
  const unresolved = networkOf(rule) === null || networkOf(clients) === null;
  return unresolved || coversAddress(rule, clients) || coversAddress(clients, rule);
}

function networkOf({ address: cidr }: HbaRule) {
  const [address = "", prefix] = (cidr ?? "").split("/");
  const version = isIP(address);
  return version === 0 ? null : ({ address, prefix: Number(prefix), family: version === 4 ? "ipv4" : "ipv6" } as const);
}

function originOf({ type, address }: HbaRule): LoginPath["from"] {
  if (type === "local") return "socket";
  return /^(127\.[\d.]+\/\d+|::1\/128|localhost|samehost)$/.test(address ?? "") ? "loopback" : "remote";
}
