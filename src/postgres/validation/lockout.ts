/**
 * Determines which connected clients could not connect again under other pg_hba.conf rules. Performs no I/O. In case of
 * doubt a client is reported: design/server.md#cluster-wide-settings-on-a-node
 */
import { BlockList, isIPv4 } from "node:net";
import type { LockedOutClients } from "../../core/messages/cluster_settings.js";
import { SIDECAR_MAP, SUPERUSER_MAP } from "../ident_lines.js";
import type { ClientRow, HbaRuleRow } from "../sql/connected_clients.js";

export interface Rule extends Omit<HbaRuleRow, "line"> {
  /** The line as written. PostgreSQL's view omits the quotes that turn a keyword into a name. */
  readonly text: string;
}

export interface RuleChange {
  readonly before: readonly Rule[];
  readonly after: readonly Rule[];
  /** Whether the server accepts TLS connections after the change. */
  readonly ssl: boolean;
  /** Whether a user name map loses a line. No view shows which line admitted a session. */
  readonly mapsShrink: boolean;
  /** Evaluates a field that begins with a slash. */
  readonly matchesPattern: (field: string, name: string) => boolean;
  /** The host's addresses, for `samehost` and `samenet`. */
  readonly interfaces: readonly { readonly address: string; readonly netmask: string }[];
}

export function findLockedOut(clients: readonly ClientRow[], change: RuleChange): readonly LockedOutClients[] {
  const groups = new Map<string, LockedOutClients>();
  for (const client of clients.filter((each) => isLockedOut(each, change))) {
    const key = { user: client.user, database: client.database ?? "replication", address: client.address ?? "local" };
    const text = JSON.stringify(key);
    groups.set(text, { ...key, sessions: (groups.get(text)?.sessions ?? 0) + client.sessions });
  }
  return [...groups.values()];
}

function isLockedOut(client: ClientRow, change: RuleChange): boolean {
  // The client may require TLS.
  if (client.ssl && !change.ssl) return true;
  const before = possibleRules(client, change.before, change);
  const after = possibleRules(client, change.after, change);
  if (change.mapsShrink && after.some((rule) => rule?.options.some(isUserMap))) return true;
  if (before.length === after.length && before.every((rule, index) => isSameRule(rule, after[index] ?? null)))
    return false;
  const passed = before.filter((rule): rule is Rule => rule !== null && rule.method !== "reject");
  return !after.every((rule) => rule !== null && admits(rule, client, passed));
}

function isUserMap(option: string): boolean {
  return option.startsWith("map=") && ![SIDECAR_MAP, SUPERUSER_MAP].includes(option.slice("map=".length));
}

/** The rules that may be the first to match. A final null means that none may match. */
function possibleRules(client: ClientRow, rules: readonly Rule[], change: RuleChange): readonly (Rule | null)[] {
  const possible: Rule[] = [];
  for (const rule of rules) {
    const match = matches(rule, client, change);
    if (match !== false) possible.push(rule);
    if (match === true) return possible;
  }
  return [...possible, null];
}

function isSameRule(a: Rule | null, b: Rule | null): boolean {
  return a === null || b === null ? a === b : a.address === b.address && authenticatesAlike(a, b);
}

function authenticatesAlike(a: Rule, b: Rule): boolean {
  return a.method === b.method && a.options.join("\n") === b.options.join("\n");
}

const PASSWORD_METHODS = ["scram-sha-256", "md5", "password"];

/** @param passed the rules of which the client has passed one. Without them, its credentials are unknown. */
function admits(rule: Rule, client: ClientRow, passed: readonly Rule[]): boolean {
  if (rule.method === "trust" && rule.options.length === 0) return true;
  const usesPassword = PASSWORD_METHODS.includes(rule.method);
  const hasPassword = rule.method === "scram-sha-256" ? client.password === "scram" : client.password !== "none";
  const isImpliedBy = (old: Rule) =>
    authenticatesAlike(old, rule) ||
    (usesPassword &&
      hasPassword &&
      PASSWORD_METHODS.includes(old.method) &&
      rule.options.every((option) => old.options.includes(option)));
  return passed.length > 0 && passed.every(isImpliedBy);
}

type Match = boolean | "unknown";

const QUOTED_KEYWORD = /"(all|sameuser|samerole|samegroup|replication|\+[^"]*)"/;

function matches(rule: Rule, client: ClientRow, change: RuleChange): Match {
  const address = matchesType(rule.type, client) && matchesAddress(rule, client.address, change);
  if (address === false) return false;
  if (QUOTED_KEYWORD.test(rule.text)) return "unknown";
  const { user, database, groups } = client;
  const isName = (field: string, name: string) => field === name || change.matchesPattern(field, name);
  const isUser = (field: string) =>
    field.startsWith("+") ? groups.includes(field.slice(1)) : field === "all" || isName(field, user);
  const isDatabase = (field: string) => {
    if (database === null || field === "replication") return database === null && field === "replication";
    if (field === "sameuser") return database === user;
    if (field === "samerole" || field === "samegroup") return groups.includes(database);
    return field === "all" || isName(field, database);
  };
  return rule.users.some(isUser) && rule.databases.some(isDatabase) && address;
}

function matchesType(type: string, { address, ssl, gss }: ClientRow): boolean {
  if (type === "local" || address === null) return type === "local" && address === null;
  if (type === "hostssl" || type === "hostnossl") return ssl === (type === "hostssl");
  return type === "host" || gss === (type === "hostgssenc");
}

function matchesAddress({ address, netmask }: Rule, client: string | null, { interfaces }: RuleChange): Match {
  if (client === null || address === null || address === "all") return true;
  if (netmask !== null) return isInNetwork(client, address, netmask);
  if (address === "samehost") return interfaces.some((each) => each.address === client);
  if (address === "samenet") return interfaces.some((each) => isInNetwork(client, each.address, each.netmask) === true);
  // PostgreSQL compares a host name with the result of a reverse and a forward DNS lookup.
  return "unknown";
}

function isInNetwork(client: string, network: string, netmask: string): Match {
  if (isIPv4(client) !== isIPv4(network)) return false;
  const family = isIPv4(network) ? "ipv4" : "ipv6";
  const [separator, radix, width] = family === "ipv4" ? [".", 10, 8] : [":", 16, 16];
  const bits = netmask
    .split(separator)
    .map((part) => (Number.parseInt(part, radix) || 0).toString(2).padStart(width, "0"))
    .join("");
  // A netmask need not be a prefix.
  const prefix = /^(1*)0*$/.exec(bits)?.[1]?.length;
  if (prefix === undefined) return "unknown";
  const list = new BlockList();
  list.addSubnet(network, prefix, family);
  return list.check(client, family);
}
