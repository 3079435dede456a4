import { join } from "node:path";
import { bootstrapRecordDir } from "./cluster_config.js";

/**
 * Where a node stores the key of its renewed certificate. The last copy is in `data_dir`. The others outlast its loss,
 * in whichever directory has the bootstrap record.
 */
export function releaseKeyPaths(
  config: { readonly file: string; readonly cluster: string },
  { id, data_dir }: { readonly id: string; readonly data_dir: string },
): readonly string[] {
  const beside = join(bootstrapRecordDir(config), `${encodeURIComponent(config.cluster)}.${id}@renewal`);
  const { HOME } = process.env;
  const inHome = HOME === undefined ? [] : [join(HOME, ".local", "state", "quorate", beside)];
  return [beside, ...inHome, join(data_dir, "state", "certificate_renewal")];
}
