/**
 * Combines a node's local configuration, the dynamic configuration and Patroni's defaults, with Patroni's precedence:
 * https://patroni.readthedocs.io/en/latest/patroni_configuration.html
 */
import { settingText } from "../../../../config/resolve.js";
import { readBoolean } from "../../../../config/units.js";
import { invalidInput, isTree, type PatroniDocument, type Tree, type Value } from "./documents.js";

export type Source = "local" | "dynamic" | "default";

/** A key whose value is not a map. */
export interface Key {
  readonly path: readonly string[];
  /** The path, joined with dots. */
  readonly name: string;
  readonly value: Value;
  readonly source: Source;
  readonly origin: string;
}

export const PARAMETERS = "postgresql.parameters";

/** The parameters that only the dynamic configuration can set: the default, and the minimum or the valid values. */
const DYNAMIC_PARAMETERS = new Map<string, readonly [string, number | RegExp]>([
  ["max_connections", ["100", 25]],
  ["max_locks_per_transaction", ["64", 32]],
  ["max_worker_processes", ["8", 2]],
  ["max_prepared_transactions", ["0", 0]],
  ["max_wal_senders", ["10", 3]],
  ["max_replication_slots", ["10", 4]],
  ["wal_level", ["replica", /^(hot_standby|replica|logical)$/i]],
  ["track_commit_timestamp", ["off", /^(on|off|true|false|yes|no|1|0)$/i]],
]);
const DERIVED_PARAMETERS = new Set(["listen_addresses", "port", "cluster_name"]);

const DYNAMIC_ONLY =
  /^(ttl|loop_wait|retry_timeout|maximum_lag_on_\w+|max_timelines_history|(primary|master)_\w+|synchronous_\w+|failsafe_mode|check_timeline|pause|standby_cluster|member_slots_ttl|slots|ignore_slots|postgresql\.use_slots)(\.|$)/;
const LOCAL_ONLY =
  /^(name|scope|namespace|log|bootstrap|citus|restapi|ctl|watchdog|tags|postgresql\.(connect_address|proxy_address|listen|config_dir|data_dir|pgpass|authentication))(\.|$)/;

const MAPS =
  /^(bootstrap|restapi|tags|log|postgresql|postgresql\.(parameters|recovery_conf|callbacks|authentication))$/;
/** Lists of command line options, each a name or a `name: value` pair. */
const OPTION_LISTS = /^(bootstrap\.initdb|postgresql\.(basebackup|rewind))$/;

export class EffectiveConfig {
  /** The keys that Patroni uses, by name. */
  readonly keys = new Map<string, Key>();
  readonly ignored: { readonly key: Key; readonly reason: string }[] = [];
  readonly origin: string;

  /** @param local without `bootstrap.dcs`, which is `dynamic` or is superseded by it. */
  constructor(local: PatroniDocument, dynamic: PatroniDocument) {
    this.origin = local.origin;
    const own = flatten(local, "local").filter((key) => this.isRead(key));
    // The local file replaces a whole key of `postgresql`, such as all callbacks, but only single parameters.
    const unit = ({ path, name }: Key) => (name.startsWith(PARAMETERS) ? name : path.slice(0, 2).join("."));
    const replaced = new Set(own.map(unit));
    for (const key of flatten(dynamic, "dynamic").filter((each) => this.isRead(each))) {
      if (replaced.has(unit(key))) this.ignored.push({ key, reason: "the local configuration overrides it" });
      else this.keys.set(key.name, key);
    }
    for (const key of own) this.keys.set(key.name, key);
    for (const [name, [value]] of DYNAMIC_PARAMETERS) this.addDefault(name, value);
    this.addDefault("cluster_name", this.text("scope") ?? "");
  }

  /** Undefined if the key is missing or empty. @throws if the value is a list. */
  text(name: string): string | undefined {
    const key = this.keys.get(name);
    return key === undefined || key.value === null || key.value === "" ? undefined : textOf(key);
  }

  parameter(name: string): string | undefined {
    return this.text(`${PARAMETERS}.${name}`);
  }

  integer(name: string): number | undefined {
    const text = this.text(name);
    if (text === undefined || /^-?\d{1,15}$/.test(text)) return text === undefined ? undefined : Number(text);
    throw this.invalid(name, "is not an integer", "write a number without a unit");
  }

  /** Patroni reads the string `"false"` as true, which is unlikely to be what its author meant. */
  tag(name: string): boolean | undefined {
    const { value = null } = this.keys.get(`tags.${name}`) ?? {};
    if (value === null || typeof value === "boolean") return value ?? undefined;
    if (value === "0" || isOn(value)) return value !== "0";
    throw this.invalid(`tags.${name}`, "is not a boolean", "write true or false, without quotes");
  }

  invalid(name: string, detail: string, hint: string): Error {
    return invalidInput(this.keys.get(name)?.origin ?? this.origin, `${name} ${detail}`, hint);
  }

  private isRead(key: Key): boolean {
    const reason = whyIgnored(key);
    if (reason !== null) this.ignored.push({ key, reason });
    return reason === null;
  }

  private addDefault(parameter: string, value: string): void {
    const [name, path] = [`${PARAMETERS}.${parameter}`, ["postgresql", "parameters", parameter]];
    if (!this.keys.has(name)) this.keys.set(name, { path, name, value, source: "default", origin: this.origin });
  }
}

export function isOn(value: Value | undefined): boolean {
  return value === "1" || readBoolean(value) === true;
}

export function textOf(key: Key): string {
  if (typeof key.value === "object")
    throw invalidInput(key.origin, `${displayName(key)} is not a single value`, "write a string, number or boolean");
  return settingText(key.value);
}

/** A missing space, as in `{ password:secret }`, makes a value part of a key, so unusual characters end the name. */
export function displayName({ path }: Pick<Key, "path">): string {
  return path.map((part) => part.replace(/[^\w./-].*/s, "...")).join(".");
}

function whyIgnored(key: Key): string | null {
  const { name, source, path, value } = key;
  const parameter = name.startsWith(`${PARAMETERS}.`) ? (path[2] ?? "") : "";
  if (DERIVED_PARAMETERS.has(parameter)) return "Patroni ignores it, and uses postgresql.listen and scope instead";
  const [, valid] = DYNAMIC_PARAMETERS.get(parameter) ?? [];
  if (source === "local")
    return valid !== undefined || DYNAMIC_ONLY.test(name)
      ? "Patroni reads it only from the dynamic configuration"
      : null;
  if (LOCAL_ONLY.test(name)) return "Patroni reads it only from the local configuration";
  if (valid === undefined) return null;
  const text = value === null ? "" : textOf(key);
  const isValid = typeof valid === "number" ? /^\d+$/.test(text) && Number(text) >= valid : valid.test(text);
  return isValid ? null : "Patroni rejects this value and uses its default";
}

function flatten({ origin, tree }: PatroniDocument, source: Source): readonly Key[] {
  const walk = (written: Value, path: readonly string[]): readonly Key[] => {
    const name = path.join(".");
    const value = OPTION_LISTS.test(name) && Array.isArray(written) ? optionsOf(written) : written;
    if (MAPS.test(name) && value !== null && !isTree(value))
      throw invalidInput(origin, `${name} is not a map`, "write `name: value` lines, indented below it");
    const isParameter = path.length === 3 && name.startsWith(`${PARAMETERS}.`);
    // YAML reads a password in braces as a map, whose keys the report would list.
    if (!isTree(value) || isParameter || /(password|token)$/.test(name)) return [{ path, name, value, source, origin }];
    const entries = Object.entries(value);
    if (entries.length === 0 && path.length > 0) return [{ path, name, value: null, source, origin }];
    return entries.flatMap(([key, inner]) => walk(inner, [...path, name === PARAMETERS ? key.toLowerCase() : key]));
  };
  return walk(tree, []);
}

function optionsOf(list: readonly Value[]): Tree {
  return Object.fromEntries(list.flatMap((item) => (isTree(item) ? Object.entries(item) : [[String(item), true]])));
}
