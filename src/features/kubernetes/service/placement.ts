import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { AdapterContext } from "./node_state.js";

/** The warning if all data pods run on one Kubernetes node. A data node may not read the witness's pod. */
export async function checkPlacement({ api, config }: AdapterContext): Promise<Problem[]> {
  const ids = config.nodes.filter(({ witness }) => !witness).map(({ id }) => id);
  if (ids.length < 2) return [];
  const [first, ...others] = await Promise.all(ids.map(async (id) => (await api.get("pods", id)).spec?.nodeName));
  if (!first || others.some((name) => name !== first)) return [];
  const text = `all data pods run on Kubernetes node ${first}, so the cluster does not tolerate the failure of that node`;
  const next =
    "for production, add Kubernetes nodes and set minNodes in the chart's values; a pod with a local volume cannot move";
  return [{ code: "kubernetes_node_shared", text, next }];
}
