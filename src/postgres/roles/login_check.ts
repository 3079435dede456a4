/** Decides, for each way in which a role logs in today, whether the same client can log in under other pg_hba.conf rules. */

import { BlockList, isIP } from "node:net";
import { lookUp } from "../../core/look_up.js";
import type { HbaRule, PasswordKind, RoleLogin } from "../sql/authentication.js";

/** One rule by which a role logs in today. */
export interface LoginPath {
  /** `remote`: over TCP from other hosts. */
  readonly from: "remote" | "loopback" | "socket";
  readonly method: string;
  /** `needs_password`: it works only if the client has the role's password, which it does not send today. */
  readonly outcome: "accepted" | "needs_password" | "rejected";
  /** The methods of the new rules that such a client can reach. */
  readonly methodsAfter: readonly string[];
}

/** The stored passwords that each method can verify. */
const VERIFIES: Readonly<Record<string, readonly PasswordKind[]>> = {
  "scram-sha-256": ["scram"],
  md5: ["scram", "md5"],
  password: ["scram", "md5"],
};
/** The client presents no credential. */
const WITHOUT_CREDENTIAL = ["trust", "peer", "ident"];

export const usesPassword = (method: string): boolean => Object.hasOwn(VERIFIES, method);

/** Empty: the role cannot log in today. @param passwordAfter the role's password under the new rules. */
export function loginPaths({ password, before, after }: RoleLogin, passwordAfter: PasswordKind): readonly LoginPath[] {
  const works = ({ method }: HbaRule) =>
    method !== "reject" && (password === "unknown" || (lookUp(VERIFIES, method)?.includes(password) ?? true));
  return reachable(before)
    .filter(works)
    .map((rule) => {
      const onlyLocal = rule.assumed === true && after.every((each) => originOf(each) !== "remote");
      const from = onlyLocal ? "loopback" : originOf(rule);
      // A client on the old server's own host has an unknown address for the new one.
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
 * The first matching rule decides, so an earlier rule hides a later one that it covers.
 * @param clients only the clients that this rule matches count.
 */
function reachable(rules: readonly HbaRule[], clients?: HbaRule): readonly HbaRule[] {
  const relevant = rules.filter((rule) => clients === undefined || overlap(rule, clients));
  const hides = (earlier: HbaRule, rule: HbaRule) =>
    [rule, clients ?? rule].some((each) => coversType(earlier, each)) &&
    [rule, clients ?? rule].some((each) => coversAddress(earlier, each));
  return relevant.filter((rule, index) => !relevant.slice(0, index).some((earlier) => hides(earlier, rule)));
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

/** Whether a rule can match a remote client. A host name or `samenet` may stand for any address. */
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
