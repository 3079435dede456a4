import { hostname } from "node:os";
import { Document } from "yaml";
import { isLoopback } from "../config/hosts.js";
import { CLUSTER_NAME } from "../config/schema.js";
import { type CarryPlan, isConnection, planFor } from "../postgres/adoption/plan.js";
import { redactText } from "../telemetry/redact.js";
import { leaveRootForOwner } from "./privileges/command.js";

/**
 * A quorate.yaml for a Postgres that runs, as text. It is only looked at: in its directory by a process that is no longer
 * root. @throws with the reason and what to do.
 */
export async function planAdoption(target: string): Promise<string> {
  if (!isConnection(target)) await leaveRootForOwner(target);
  return configFor(await planFor(target), hostname());
}

export function configFor(plan: CarryPlan, thisHost: string): string {
  const { version, host, dataDir, port, settings, left, hba, standbys, notes } = plan;
  // Debian calls one `15/main`.
  const cluster = CLUSTER_NAME.test(plan.cluster) ? plan.cluster : null;
  const hosts = [host === null || isLoopback(host) ? thisHost : host, ...standbys];
  const nodes = Object.fromEntries(hosts.map((address, i) => [`n${i + 1}`, { host: address }]));
  const document = new Document({
    cluster: cluster ?? "main",
    nodes,
    policy: "majority",
    // Without it `quorate tls init` refuses the file, as all commands do.
    tls: { ca: "tls/ca.crt", cert: "tls/tls.crt", key: "tls/tls.key" },
    postgres: { port, data_dir: dataDir, settings, hba },
  });
  document.commentBefore = [
    ` For Postgres ${version} in ${dataDir}, by quorate adopt --plan. Look at every line before you use it:`,
    ` - cluster: ${cluster === null ? "a name of your own" : "its name until now"}. nodes: all of them, with addresses at which they reach each other.`,
    " - data_dir holds the state of the sidecars, by default below /var/lib/quorate; postgres.data_dir stays as it is.",
    " - quorate tls init makes the certificates.",
    ...notes.map((note) => ` - ${note}`),
  ].join("\n");
  if (left.length > 0)
    document.comment = [
      " Not carried:",
      ...left.map(({ name, value, why }) => `   ${name} = ${JSON.stringify(redactText(value))}: ${why}`),
    ].join("\n");
  return document.toString({ lineWidth: 0 });
}
