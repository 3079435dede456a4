/** A client for the few Kubernetes API calls that Quorate needs. It authenticates as the pod's service account. */

import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { connectionErrorMessage, errorMessage } from "../../platform/errors.js";

const SERVICE_ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount";
const DEFAULT_TIMEOUT_MS = 5_000;
const RETRY_AFTER_MAX_S = 60;
export const FIELD_MANAGER = "quorate";

const RESOURCES = {
  configmaps: { apiVersion: "v1", kind: "ConfigMap" },
  endpoints: { apiVersion: "v1", kind: "Endpoints" },
  endpointslices: { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" },
  nodes: { apiVersion: "v1", kind: "Node" },
  persistentvolumeclaims: { apiVersion: "v1", kind: "PersistentVolumeClaim" },
  pods: { apiVersion: "v1", kind: "Pod" },
  secrets: { apiVersion: "v1", kind: "Secret" },
  services: { apiVersion: "v1", kind: "Service" },
} as const;

/** Argo CD may track objects by the instance label, and would delete those that no manifest defines. */
export const ARGO_CD_ANNOTATIONS = {
  "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
  "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
};

export type Resource = keyof typeof RESOURCES;
export type StringMap = Readonly<Record<string, string>>;

/** The fields that Quorate reads, of any kind of object. */
export interface ApiObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
    readonly labels?: StringMap;
    readonly annotations?: StringMap;
    readonly ownerReferences?: readonly { readonly uid: string }[];
    readonly managedFields?: readonly { readonly manager?: string }[];
  };
  /** Base64 in a Secret. */
  readonly data?: StringMap;
  readonly immutable?: boolean;
  readonly spec?: {
    readonly nodeName?: string;
    readonly ipFamilies?: readonly string[];
    readonly selector?: StringMap;
  };
  readonly status?: {
    readonly podIP?: string;
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
  readonly addressType?: string;
  readonly endpoints?: readonly Endpoint[] | null;
  readonly ports?: readonly Port[] | null;
  /** In Endpoints. `addresses` are those of the pods that are ready and not terminating. */
  readonly subsets?: readonly { readonly addresses?: readonly PodAddress[]; readonly ports?: readonly Port[] }[];
}

interface Port {
  readonly name?: string;
  readonly port?: number;
}

interface PodAddress {
  readonly ip: string;
  readonly nodeName?: string;
  readonly targetRef: { readonly name: string; readonly uid: string };
}

interface Endpoint {
  readonly addresses: readonly string[];
  readonly conditions?: { readonly ready?: boolean };
  readonly targetRef?: { readonly name?: string; readonly uid?: string };
}

/** With `metadata.resourceVersion`, the write fails with status 409 if the stored object has another version. */
export interface Manifest {
  readonly metadata?: object;
  readonly [field: string]: unknown;
}

export interface RequestOptions {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** A failed request. A write without a response may still take effect later. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  constructor(
    /** The HTTP status, or null if there was no valid response. */
    readonly status: number | null,
    message: string,
    /** How long an overloaded server has asked its client to wait. */
    readonly retryAfterMs: number | null = null,
  ) {
    super(message);
  }
}

export function hasStatus(error: unknown, status: number): boolean {
  return error instanceof ApiError && error.status === status;
}

interface Call extends RequestOptions {
  readonly verb: "get" | "patch" | "apply";
  readonly resource: Resource;
  readonly name: string;
  readonly body?: Manifest;
}

/** Every request rejects with an `ApiError`. Objects other than Nodes are those of the pod's namespace. */
export class KubernetesApi {
  /** Idle connections do not keep the process alive. */
  private readonly agent = new Agent({ keepAlive: true, maxFreeSockets: 2 });
  private isClosed = false;

  private constructor(
    private readonly server: { readonly host: string; readonly port: number },
    private readonly accountDir: string,
    readonly namespace: string,
  ) {}

  /**
   * Reads only local files, and never waits for the API server.
   * @throws Failure `not_in_pod` or `no_service_account`.
   */
  static async inPod(env: NodeJS.ProcessEnv = process.env): Promise<KubernetesApi> {
    const host = env.KUBERNETES_SERVICE_HOST?.replace(/^\[(.*)\]$/, "$1");
    if (!host)
      throw new Failure(
        "not_in_pod",
        "could not find the Kubernetes API server: KUBERNETES_SERVICE_HOST is not set, so this process is not " +
          "running in a pod.",
      );
    const accountDir = env.QUORATE_SERVICE_ACCOUNT_DIR || SERVICE_ACCOUNT_DIR;
    const namespace = await readFile(join(accountDir, "namespace"), "utf8").catch((error: unknown) => {
      throw new Failure("no_service_account", `could not read the pod's service account: ${errorMessage(error)}`, {
        hint: "set automountServiceAccountToken: true in the pod's specification",
      });
    });
    return new KubernetesApi({ host, port: Number(env.KUBERNETES_SERVICE_PORT || 443) }, accountDir, namespace.trim());
  }

  get(resource: Resource, name: string, options: RequestOptions = {}): Promise<ApiObject> {
    return this.call({ ...options, verb: "get", resource, name });
  }

  /** Like `get`, but returns null if the object does not exist. */
  find(resource: Resource, name: string, options: RequestOptions = {}): Promise<ApiObject | null> {
    return this.get(resource, name, options).catch((error: unknown) => {
      if (hasStatus(error, 404)) return null;
      throw error;
    });
  }

  /** Sends a JSON merge patch (RFC 7386): null removes a field, and arrays are replaced. */
  mergePatch(resource: Resource, name: string, patch: Manifest, options: RequestOptions = {}): Promise<ApiObject> {
    return this.call({ ...options, verb: "patch", resource, name, body: patch });
  }

  /** Creates or updates an object by a forced server-side apply. Adds `apiVersion`, `kind` and the name. */
  apply(resource: Resource, name: string, manifest: Manifest, options: RequestOptions = {}): Promise<ApiObject> {
    const body = { ...RESOURCES[resource], ...manifest, metadata: { ...manifest.metadata, name } };
    return this.call({ ...options, verb: "apply", resource, name, body });
  }

  /**
   * Creates an object, and fails with status 409 if it exists. RBAC cannot restrict a POST to one name, so this is an
   * apply with a resourceVersion that no stored object has. The server ignores that field when it creates the object.
   */
  create(resource: Resource, name: string, manifest: Manifest, options: RequestOptions = {}): Promise<ApiObject> {
    const metadata = { ...manifest.metadata, resourceVersion: "1" };
    return this.apply(resource, name, { ...manifest, metadata }, options);
  }

  /** Closes all connections. Requests in progress fail, and so do later ones. */
  close(): void {
    this.isClosed = true;
    this.agent.destroy();
  }

  private async call(call: Call): Promise<ApiObject> {
    const failure = (status: number | null, detail: string, waitMs: number | null = null) =>
      new ApiError(status, `could not ${call.verb} ${RESOURCES[call.resource].kind} "${call.name}": ${detail}`, waitMs);
    const { response, text } = await this.send(call).catch((error: unknown) => {
      throw failure(null, connectionErrorMessage(error));
    });
    const status = response.statusCode ?? 0;
    const body = parseJson(text);
    if (status < 200 || status > 299)
      throw failure(
        status,
        `HTTP status ${status}: ${body?.message ?? text.trim().slice(0, 200)}`,
        retryAfterMs(response),
      );
    if (typeof body?.metadata?.resourceVersion !== "string") throw failure(null, "the response is not an API object");
    return body as ApiObject;
  }

  private async send({ verb, resource, name, body, signal, timeoutMs = DEFAULT_TIMEOUT_MS }: Call) {
    // The kubelet replaces the token before it expires, and the CA when it is rotated.
    const read = (file: string) => readFile(join(this.accountDir, file), "utf8");
    const [token, ca] = await Promise.all([read("token"), read("ca.crt")]);
    if (this.isClosed) throw new Error("the client is closed");
    const headers = {
      authorization: `Bearer ${token.trim()}`,
      accept: "application/json",
      "content-type": verb === "apply" ? "application/apply-patch+yaml" : "application/merge-patch+json",
      "user-agent": FIELD_MANAGER,
    };
    const query = verb === "get" ? "" : `?fieldManager=${FIELD_MANAGER}${verb === "apply" ? "&force=true" : ""}`;
    const path = `${this.pathOf(resource, name)}${query}`;
    const method = verb === "get" ? "GET" : "PATCH";
    return new Promise<{ readonly response: IncomingMessage; readonly text: string }>((resolve, reject) => {
      const sent = request({ ...this.server, agent: this.agent, ca, method, path, headers, signal }, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("error", reject);
        response.on("end", () => resolve({ response, text: Buffer.concat(chunks).toString() }));
      });
      const timer = setTimeout(
        () => sent.destroy(new Error(`the API server did not respond within ${timeoutMs} ms`)),
        timeoutMs,
      );
      sent.on("close", () => clearTimeout(timer));
      sent.on("error", reject);
      sent.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  private pathOf(resource: Resource, name: string): string {
    const { apiVersion } = RESOURCES[resource];
    const scope = resource === "nodes" ? "" : `/namespaces/${encodeURIComponent(this.namespace)}`;
    return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${scope}/${resource}/${encodeURIComponent(name)}`;
  }
}

function retryAfterMs({ statusCode, headers }: IncomingMessage): number | null {
  if (statusCode !== 429) return null;
  const seconds = Number(headers["retry-after"]);
  return (seconds > 0 ? Math.min(seconds, RETRY_AFTER_MAX_S) : 1) * 1000;
}

/** A proxy in front of the API server may respond with plain text. */
function parseJson(text: string): (Partial<ApiObject> & { readonly message?: string }) | null {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
