/** The section `regions` of the schema in schema.ts. */

import * as z from "zod";
import { key } from "./key.js";
import { invalidValue, nonEmpty } from "./value_types.js";

export const regions = z.strictObject(
  {
    home: key(
      nonEmpty("a region", "specify a value of the node label `region`"),
      "Initial home region: a value of the node label `region`. The leader is elected there whenever possible. `quorate switchover --region` moves the home, and this key can stay as it is.",
      "required",
    ),
    failover: key(
      z.enum(["automatic", "manual"], { error: invalidValue("a failover mode", "use automatic or manual") }),
      "Failover to another region. With `automatic`, a node outside the home region is elected if none inside can be. With `manual`, only the home region is eligible, so its elections need no other region unless the policy does.",
      { value: "automatic" },
    ),
  },
  { error: invalidValue("a map", "use { home: REGION }, or remove this key") },
);
