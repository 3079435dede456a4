import type { KubernetesApi, RequestOptions } from "./api.js";

const ZONE_LABEL = "topology.kubernetes.io/zone";

/**
 * Returns the zone of a pod, or null if it has none. The pod's own label takes precedence over that of its Node, which
 * only a ClusterRole permits to read.
 * @throws ApiError, with status 403 if the Node may not be read.
 */
export async function readZone(api: KubernetesApi, pod: string, options: RequestOptions = {}): Promise<string | null> {
  const { metadata, spec } = await api.get("pods", pod, options);
  const zone = metadata.labels?.[ZONE_LABEL];
  if (zone) return zone;
  if (!spec?.nodeName) return null;
  return (await api.get("nodes", spec.nodeName, options)).metadata.labels?.[ZONE_LABEL] || null;
}
