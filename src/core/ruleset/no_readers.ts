import { lookUp } from "../look_up.js";

/** Patroni's tag `noloadbalance`, as a label, with the words that Patroni takes for true. A leader does not heed it. */
export function keepsReadersAway(labels: Readonly<Record<string, string>> | undefined): boolean {
  return /^(true|yes|on|1)$/i.test(lookUp(labels, "noloadbalance") ?? "");
}
