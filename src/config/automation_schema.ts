/** The sections `automatic` and `kubernetes` of the schema in schema.ts. */

import * as z from "zod";
import { key } from "./key.js";
import { booleanKey, invalidValue, nonEmpty } from "./value_types.js";

export const automatic = z.strictObject(
  {
    reload: key(
      booleanKey("reload"),
      "Reloads this file when it changes, one node at a time, and restarts PostgreSQL where a parameter requires it.",
      { value: false },
    ),
    membership: key(
      booleanKey("membership"),
      "Makes the leader add and remove members, and change the policy and labels, to match this file.",
      { value: false },
    ),
    shrink_to_single_node: key(
      booleanKey("shrink_to_single_node"),
      "Allows `automatic.membership` to remove all members but one.",
      { value: false },
    ),
    zone: key(
      booleanKey("zone"),
      "Makes each node report its own label `zone`, from `QUORATE_ZONE` or from its Kubernetes node. Requires `automatic.membership`.",
      { value: false },
    ),
  },
  { error: invalidValue("a map", "use { reload: true }, or remove this key") },
);

const objectName = (kind: string) => nonEmpty("a name", `specify the name of the ${kind}`);

export const kubernetes = z.strictObject(
  {
    service: key(
      objectName("Service"),
      "Service without a selector. The leader keeps its EndpointSlice pointed at the primary. Omit it if the Service selects the pod label `quorate/role: primary`.",
    ),
    config_map: key(
      objectName("ConfigMap"),
      "ConfigMap that contains this file. A stopping pod that it no longer lists leaves the cluster first.",
      "required",
    ),
    bootstrap_config_map: key(
      objectName("ConfigMap"),
      "ConfigMap in which the sidecars record the bootstrap. The record has the effect of `founded: true`.",
      "required",
    ),
  },
  { error: invalidValue("a map", "use { service: NAME, config_map: NAME, bootstrap_config_map: NAME }") },
);
