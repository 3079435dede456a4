/** Converts the arguments of `quorate init` to a list of nodes. */

import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { readHost, sameAddress } from "../../config/hosts.js";
import type { FailureOptions } from "../../core/failure.js";
import { isNodeName, NAME_CONFLICT_HINT, NODE_NAME_HINT, nameInPostgres } from "../../core/ruleset/node_names.js";

export interface NodeArguments {
  /** Each is `HOST` or `NAME=HOST`. */
  readonly hosts: readonly string[];
  readonly witnesses: readonly string[];
  /** One per host and then per witness, or none. */
  readonly zones: readonly string[];
}

export interface NewNode {
  readonly id: string;
  readonly host: string;
  readonly witness: boolean;
  readonly zone: string | null;
}

const ZONE = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;

const usage = (code: string, message: string, options?: FailureOptions) =>
  new CommandFailed(EXIT.usage, code, message, options);

export function readNodeList({ hosts, witnesses, zones }: NodeArguments): readonly NewNode[] {
  const all = [...hosts, ...witnesses];
  if (hosts.length < (witnesses.length > 0 ? 2 : 1))
    throw usage("too_few_hosts", `too few hosts for PostgreSQL (${hosts.length})`, {
      hint: "specify three hosts, two and a --witness, or a single host",
    });
  if (zones.length > 0 && (zones.length !== all.length || !zones.every((zone) => ZONE.test(zone))))
    throw usage("invalid_zones", `invalid --zones ${JSON.stringify(zones.join(","))}`, {
      hint:
        `specify ${all.length} names of letters, digits, \`-\`, \`_\` and \`.\`, one per host, with witnesses ` +
        "last",
    });
  const nodes = all.map((text, i) => ({
    ...readNode(text, `n${i + 1}`),
    witness: i >= hosts.length,
    zone: zones[i] ?? null,
  }));
  for (const [i, node] of nodes.entries()) for (const earlier of nodes.slice(0, i)) requireDistinct(earlier, node);
  return nodes;
}

export function readNode(text: string, defaultId: string): Pick<NewNode, "id" | "host"> {
  const separator = text.indexOf("=");
  const id = separator === -1 ? defaultId : text.slice(0, separator);
  if (!isNodeName(id))
    throw usage("invalid_node_id", `invalid node name ${JSON.stringify(id)}`, { hint: NODE_NAME_HINT });
  const address = text.slice(separator + 1);
  const read = readHost(address);
  if ("hint" in read) throw usage("invalid_host", `invalid host ${JSON.stringify(address)}`, { hint: read.hint });
  return { id, host: read.host };
}

function requireDistinct(a: NewNode, b: NewNode): void {
  if (sameAddress(a.host, b.host))
    throw usage("duplicate_host", `duplicate host ${b.host} for nodes ${a.id} and ${b.id}`, {
      hint: "specify each host once, a witness only with --witness",
    });
  if (nameInPostgres(a.id) === nameInPostgres(b.id))
    throw usage("duplicate_node_id", `duplicate node name: ${a.id} for ${a.host}, and ${b.id} for ${b.host}`, {
      hint: NAME_CONFLICT_HINT,
    });
}
