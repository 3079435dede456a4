/**
 * Keeps the poolers' Service from sending clients to a pod that Kubernetes still considers ready, but that is unreachable.
 *
 * RBAC cannot name the pods of a Deployment, so their labels cannot be changed. Instead the primary lists the reachable
 * pods in an EndpointSlice, and disables the Service's selector. It restores the selector as soon as Kubernetes' list is
 * right again, so that in normal operation the Service depends on no sidecar. A follower restores it if the primary no longer
 * maintains the slice.
 */

import { isDeepStrictEqual } from "node:util";
import { withHint } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { ApiError, type ApiObject, FIELD_MANAGER } from "../api.js";
import { contains, familyOf, sliceLabels } from "./endpoint_slice.js";
import type { AdapterContext, NodeState } from "./node_state.js";
import { type ProbeTarget, Reachability } from "./reachability.js";

/** On the ConfigMap, and not in its file, which older sidecars would reject with an unknown key. */
const SERVICE_ANNOTATION = "quorate/pooler-service";
/** An existing key of the selector gets another value, so that `helm rollback` restores it even without a sidecar. */
const COMPONENT = "app.kubernetes.io/component";
const [ENABLED, DISABLED] = ["pooler", "pooler-selector-disabled"];
const ANNOTATION_POLL_MS = 15_000;
/** A pooler is probed only once it has been listed, so this delays the removal of one that fails as it becomes ready. */
const RESYNC_MS = 1_500;
/** While the selector is disabled. A stopping pooler accepts connections for at least 5 s. */
const MIRROR_MS = 1_000;
/** How long the primary has to remove a pod that is no longer ready from the slice, before a follower intervenes. */
const ABANDONED_MS = 3_000;

/** A headless Service that always selects the poolers. Unlike its EndpointSlices, its Endpoints have a fixed name. */
const podListOf = (service: string) => `${service}-pods`;

interface Pooler extends ProbeTarget {
  readonly name: string;
  readonly nodeName: string | undefined;
}

export class PoolerService {
  private name: string | null = null;
  private readonly reachability: Reachability;
  private reachedNone = false;
  private isClosed = false;
  /** The version of the slice that lists a pod that is not ready, and since when this follower has observed that. */
  private outdated: { readonly version: string | undefined; readonly sinceMs: number } | null = null;
  /** The primary's findings in its last conclusive pass. */
  problems: readonly Problem[] = [];

  /** @param onChange called when a pooler becomes reachable or unreachable. */
  constructor(
    private readonly context: AdapterContext,
    private readonly state: () => NodeState,
    onChange: () => void,
  ) {
    this.reachability = new Reachability(context.config.timings.detect_ms, onChange);
  }

  async reconcile(): Promise<number | null> {
    const { api, objects } = this.context;
    const name =
      this.name ?? (await api.get("configmaps", objects.config_map)).metadata.annotations?.[SERVICE_ANNOTATION];
    // The annotation is read again after a failure, because an upgrade or rollback may have removed the permissions.
    this.name = null;
    if (name === undefined) {
      this.reachability.watch([]);
      this.problems = [];
      return ANNOTATION_POLL_MS;
    }
    const list = await api.find("endpoints", podListOf(name));
    const poolers = readyPoolers(list);
    // Followers probe too, so that a new leader already has the result for a pooler that failed with the former one.
    if (!this.isClosed) this.reachability.watch(poolers);
    const delayMs = this.isPrimary() ? await this.route(name, list, poolers) : await this.repair(name, poolers);
    if (list === null) throw new ApiError(404, `could not find the Endpoints of Service "${podListOf(name)}"`);
    this.name = name;
    return delayMs;
  }

  close(): void {
    this.isClosed = true;
    this.reachability.watch([]);
  }

  private isPrimary(): boolean {
    return this.state().role === "primary";
  }

  /** Kubernetes does not remove a deleted pod from the slice, nor add its replacement while the selector is disabled. */
  private async repair(name: string, poolers: readonly Pooler[]): Promise<number> {
    const { api } = this.context;
    this.problems = [];
    const slice = await api.find("endpointslices", name);
    const listed = slice?.endpoints ?? [];
    const endpoints = listed.filter(({ addresses, targetRef }) =>
      poolers.some(({ uid, address }) => uid === targetRef?.uid && addresses.includes(address)),
    );
    if (slice === null || endpoints.length === listed.length) {
      this.outdated = null;
      return RESYNC_MS;
    }
    const version = slice.metadata.resourceVersion;
    if (this.outdated === null || this.outdated.version !== version)
      this.outdated = { version, sinceMs: performance.now() };
    if (performance.now() - this.outdated.sinceMs < ABANDONED_MS) return MIRROR_MS;
    const service = await api.get("services", name);
    if (this.state().role === null) return MIRROR_MS;
    if (service.spec?.selector?.[COMPONENT] === DISABLED) await this.restoreSelector(service);
    await this.patch("endpointslices", slice, { endpoints });
    return MIRROR_MS;
  }

  private async route(name: string, list: ApiObject | null, poolers: readonly Pooler[]): Promise<number> {
    const { api, logger } = this.context;
    const [service, slice] = await Promise.all([api.get("services", name), api.find("endpointslices", name)]);
    const results = poolers.map((pooler) => this.reachability.isReachable(pooler));
    if (!this.isPrimary()) return RESYNC_MS;
    if (await this.releaseSelector(service)) return MIRROR_MS;
    if (results.includes(null)) return MIRROR_MS;
    const reachable = poolers.filter((_, index) => results[index]);
    const lost = poolers.filter((_, index) => !results[index]).map((pooler) => pooler.name);
    const reachesNone = lost.length > 0 && reachable.length === 0;
    const problem = unreachableProblem(name, lost, reachesNone);
    if (reachesNone && !this.reachedNone)
      logger.warn({ mark: "poolers_unreachable" }, withHint(problem.text, problem.next));
    this.problems = lost.length === 0 ? [] : [problem];
    this.reachedNone = reachesNone;
    // Endpoints list one address family.
    const family = familyOf(poolers[0]?.address ?? "");
    const canWithdraw = service.spec?.ipFamilies?.join() === family;
    const isDisabled = service.spec?.selector?.[COMPONENT] === DISABLED;
    const isDue = lost.length > 0 && reachable.length > 0 && canWithdraw;
    const lister = isDue ? await api.get("services", podListOf(name)) : null;
    // Each step adds endpoints before the next removes any, so the Service is never empty.
    if (list !== null && lister !== null && selectsSamePods(service, lister)) {
      const hasChanged = await this.writeSlice(service, slice, { list, lister }, reachable);
      if (!isDisabled && this.isPrimary()) await this.select(service, DISABLED);
      if (hasChanged || !isDisabled)
        logger.warn({ mark: "pod_withdrawn", pods: lost }, `Service ${name} omits unreachable ${lost.join(" and ")}`);
    } else if (isDisabled) {
      if (this.isPrimary()) await this.restoreSelector(service);
    } else if (slice?.endpoints?.length) {
      if (poolers.length === 0 || readyPoolers(await api.find("endpoints", name)).length > 0)
        await this.patch("endpointslices", slice, { endpoints: [] });
    } else return RESYNC_MS;
    return MIRROR_MS;
  }

  /** @returns whether the slice had other endpoints. */
  private async writeSlice(
    service: ApiObject,
    slice: ApiObject | null,
    { list, lister }: { readonly list: ApiObject; readonly lister: ApiObject },
    poolers: readonly Pooler[],
  ) {
    const { api } = this.context;
    const endpoints = poolers.map(({ name, uid, address, nodeName }) => ({
      addresses: [address],
      conditions: { ready: true },
      nodeName,
      targetRef: { kind: "Pod", namespace: api.namespace, name, uid },
    }));
    const wanted = { endpoints, ports: list.subsets?.[0]?.ports };
    if (slice !== null && contains(slice, wanted)) return false;
    if (slice !== null) await this.patch("endpointslices", slice, wanted);
    else {
      // A rollback to a chart without this owner deletes the slice, which older sidecars would leave behind.
      const { name, uid } = lister.metadata;
      const ownerReferences = [{ apiVersion: "v1", kind: "Service", name, uid }];
      const metadata = { labels: sliceLabels(service.metadata.name, service), ownerReferences };
      const addressType = service.spec?.ipFamilies?.[0];
      await api.create("endpointslices", service.metadata.name, { ...wanted, metadata, addressType });
    }
    return true;
  }

  private async restoreSelector(service: ApiObject): Promise<void> {
    await this.select(service, ENABLED);
    const text = `Service ${service.metadata.name} selects all ready poolers again`;
    this.context.logger.info({ mark: "selector_restored" }, text);
  }

  private async select(service: ApiObject, component: string): Promise<void> {
    await this.releaseSelector(
      await this.patch("services", service, { spec: { selector: { [COMPONENT]: component } } }),
    );
  }

  /**
   * While the sidecar is recorded as the selector's manager, a server-side apply by Helm fails with a conflict.
   * @returns whether it was.
   */
  private async releaseSelector(service: ApiObject): Promise<boolean> {
    const { managedFields: all = [] } = service.metadata;
    const managedFields = all.filter(({ manager }) => manager !== FIELD_MANAGER);
    if (managedFields.length === all.length) return false;
    await this.patch("services", service, {}, { managedFields });
    return true;
  }

  private patch(resource: "services" | "endpointslices", { metadata }: ApiObject, fields: object, more = {}) {
    const patch = { ...fields, metadata: { ...more, resourceVersion: metadata.resourceVersion } };
    return this.context.api.mergePatch(resource, metadata.name, patch);
  }
}

function unreachableProblem(service: string, lost: readonly string[], areAll: boolean): Problem {
  const pods = lost.join(", ");
  const network = "check the network between the pods, and that the poolers' NetworkPolicy admits the data pods";
  return areAll
    ? {
        code: "kubernetes_poolers_unreachable",
        text: `could not connect to any pooler (${pods}), so clients of Service ${service} may be unable to write`,
        next: `${network}. If only the leader's pod is affected, switch over to another node`,
      }
    : {
        code: "kubernetes_pooler_unreachable",
        text: `could not connect to the pooler in ${pods}, although Kubernetes considers it ready`,
        next: `if its Kubernetes node is running, ${network}`,
      };
}

/** False if an administrator has pointed the Service at other pods, such as those of another release. */
function selectsSamePods(service: ApiObject, lister: ApiObject): boolean {
  const selector = service.spec?.selector;
  const enabled = selector?.[COMPONENT] === DISABLED ? { ...selector, [COMPONENT]: ENABLED } : selector;
  return isDeepStrictEqual(enabled, lister.spec?.selector);
}

/** Empty while the pods have different ports, which one EndpointSlice cannot describe. */
function readyPoolers(endpoints: ApiObject | null): readonly Pooler[] {
  const [subset, ...others] = endpoints?.subsets ?? [];
  const port = subset?.ports?.find(({ name }) => name === "postgres")?.port;
  if (port === undefined || others.length > 0) return [];
  return (subset?.addresses ?? []).map(({ ip, nodeName, targetRef }) => ({
    ...targetRef,
    address: ip,
    port,
    nodeName,
  }));
}
