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
  { policy: "majority", search: "concurrent", nodes: 3, terms: 2, records: 3, moves: true },
];

/** The published run. */
export const FULL: readonly Scenario[] = [
  { policy: "replace_node", search: "serial", nodes: 4, terms: 4, records: 6, rulesets: 2 },
  { policy: "majority", search: "actions", nodes: 3, terms: 2, records: 3, attempts: 2 },
  { policy: "majority", search: "actions", nodes: 3, terms: 2, records: 2, wipes: true },
  { policy: "majority", search: "actions", nodes: 3, terms: 2, records: 2, moves: true },
  { policy: "witness", search: "concurrent", nodes: 3, terms: 2, records: 3, moves: true },
  { policy: "majority", search: "concurrent", nodes: 3, terms: 4, records: 6 },
  { policy: "majority", search: "serial", nodes: 5, terms: 3, records: 4 },
  { policy: "flexible", search: "actions", nodes: 4, terms: 2, records: 2, attempts: 2 },
  { policy: "flexible", search: "concurrent", nodes: 4, terms: 3, records: 5 },
  { policy: "cross_zone", search: "actions", nodes: 4, terms: 2, records: 2, attempts: 2 },
  { policy: "cross_zone", search: "concurrent", nodes: 4, terms: 3, records: 5 },
  { policy: "witness", search: "actions", nodes: 3, terms: 2, records: 3, attempts: 2 },
  { policy: "witness", search: "concurrent", nodes: 3, terms: 4, records: 6 },
  { policy: "every", search: "actions", nodes: 3, terms: 2, records: 2 },
  { policy: "every", search: "concurrent", nodes: 3, terms: 3, records: 4 },
  { policy: "change_policy", search: "serial", nodes: 4, terms: 3, records: 5, rulesets: 2 },
  { policy: "single", search: "actions", nodes: 2, terms: 2, records: 4, rulesets: 2, attempts: 2 },
  { policy: "single", search: "concurrent", nodes: 3, terms: 3, records: 7, rulesets: 3 },
  { policy: "replace_node", search: "concurrent", nodes: 4, terms: 3, records: 5, rulesets: 2 },
];

/** Both checkers must find the same number of states. Only the first is compared for every change. */
export const COMPARED: readonly Scenario[] = [
  { policy: "single", search: "actions", nodes: 2, terms: 2, records: 4, rulesets: 2 },
  { policy: "every", search: "concurrent", nodes: 3, terms: 2, records: 3 },
];
