import * as z from "zod";
import { isNodeName } from "../core/ruleset/node_names.js";

/** Building blocks for the schemas in other files. */
export const parts = {
  id: z.string().refine(isNodeName),
  lsn: z.string().regex(/^[0-9A-F]{1,8}\/[0-9A-F]{1,8}$/),
  count: z.number().int().nonnegative(),
  ms: z.number().nonnegative(),
};
