/** What a data node reports to `quorate config tune`. */

import * as z from "zod";

const limits = z.array(z.object({ id: z.string(), amount: z.number() }));

export const RESOURCES_RPC = {
  method: "resources",
  command: "quorate config tune",
  request: z.object({
    /** Omits `settings`, so that PostgreSQL need not run. Since 0.9.0. */
    hostOnly: z.boolean().optional(),
  }),
  response: z.object({
    /** The same for all containers of a host. */
    kernel: z.string(),
    /** Those of the host, with the ID `host`, and of each cgroup. */
    memory: limits,
    cpus: limits,
    /** The size of /dev/shm. Null if there is none. */
    shmBytes: z.number().nullable(),
    /** The pool of huge pages of the default size. */
    hugePoolBytes: z.number().optional(),
    /** `spaceBytes` is 0 if it is unknown. */
    wal: z.object({ spaceBytes: z.number(), segmentBytes: z.number(), keepBytes: z.number() }),
    /** The configured values. `isOwn` means that the node's value overrides a cluster-wide one. */
    settings: z.record(z.string(), z.object({ value: z.string(), isOwn: z.boolean() })),
  }),
} as const;

export type Resources = z.infer<typeof RESOURCES_RPC.response>;
