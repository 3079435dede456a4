import type { Scenario } from "./model.js";

/** Checked for every change. */
export const SMALL: readonly Scenario[] = [
  { policy: "majority", search: "actions", nodes: 3, terms: 2, records: 2, attempts: 2 },
  { policy: "majority", search: "concurrent", nodes: 3, terms: 4, records: 5 },
  { policy: "flexible", search: "concurrent", nodes: 4, terms: 3, records: 4 },
  { policy: "cross_zone", search: "concurrent", nodes: 4, terms: 3, records: 4 },
  { policy: "witness", search: "actions", nodes: 3, terms: 2, records: 3 },
  { policy: "every", search: "serial", nodes: 3, terms: 3, records: 3 },
  { policy: "replace_node", search: "serial", nodes: 4, terms: 3, records: 5, rulesets: 2 },
];

/** The published run. */
export const FULL: readonly Scenario[] = [...SMALL];

/** Both checkers must find the same number of states. Only the first is compared for every change. */
export const COMPARED: readonly Scenario[] = [
  { policy: "single", search: "actions", nodes: 2, terms: 2, records: 4, rulesets: 2 },
  { policy: "every", search: "concurrent", nodes: 3, terms: 2, records: 3 },
];
