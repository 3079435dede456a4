/** Writes Secrets so that concurrent or interrupted runs cannot overwrite each other's values. */

import { setTimeout as sleep } from "node:timers/promises";
import { Failure } from "../../../core/failure.js";
import { lookUp } from "../../../core/lookup.js";
import { ApiError, type ApiObject, ARGO_CD_ANNOTATIONS, type KubernetesApi, type StringMap } from "../api.js";

const FIRST_DELAY_MS = 100;
const MAX_DELAY_MS = 2_000;
/** 401 and 403: the service account may be seconds old. 404 and 409: another client has changed the Secret. */
const TRANSIENT_STATUSES = [401, 403, 404, 408, 409, 429];

export interface SecretResult {
  readonly name: string;
  readonly action: "created" | "updated" | "kept";
  /** The expiry of its certificate, as Unix time in ms. Null for a password. */
  readonly notAfterMs: number | null;
}

interface Stored {
  readonly action: SecretResult["action"];
  readonly values: StringMap;
}

/** Returns the keys that a Secret must have, given its values, or null if it does not exist. Other keys are kept. */
export type Desired = (current: StringMap | null) => StringMap | Promise<StringMap>;

export class SecretStore {
  private readonly labels: StringMap;

  /** @param deadlineMs when retries end, on the clock of `performance.now`. */
  constructor(
    private readonly api: KubernetesApi,
    readonly cluster: string,
    private readonly deadlineMs: number,
    private readonly warn: (problem: string) => void,
  ) {
    this.labels = { "app.kubernetes.io/managed-by": "quorate", "app.kubernetes.io/instance": cluster };
  }

  async read(name: string): Promise<StringMap | null> {
    const secret = await this.retry(() => this.api.find("secrets", name));
    return secret === null ? null : valuesOf(secret);
  }

  /**
   * Makes at most one write, which succeeds only if the Secret is still as it was read. Otherwise it starts again.
   * @param isOptional selects the keys that only cause a warning if the Secret may not be changed.
   * @throws Failure `secret_not_owned`, `kubernetes_api_failed`, or an error of `desired`.
   */
  ensure(
    name: string,
    type: "Opaque" | "kubernetes.io/tls",
    desired: Desired,
    isOptional = (_key: string) => false,
  ): Promise<Stored> {
    return this.retry(async () => {
      const secret = await this.api.find("secrets", name);
      if (secret !== null) return this.update(secret, desired, isOptional);
      const metadata = { labels: this.labels, annotations: ARGO_CD_ANNOTATIONS };
      const data = encode(Object.entries(await desired(null)));
      return { action: "created", values: valuesOf(await this.api.create("secrets", name, { metadata, type, data })) };
    });
  }

  private async update(secret: ApiObject, desired: Desired, isOptional: (key: string) => boolean): Promise<Stored> {
    const { name, resourceVersion, labels } = secret.metadata;
    const values = valuesOf(secret);
    const changes = Object.entries(await desired(values)).filter(([key, value]) => lookUp(values, key) !== value);
    if (changes.length === 0) return { action: "kept", values };
    const ownLabels = Object.entries(this.labels);
    const isForeign = ownLabels.some(([key, value]) => lookUp(labels, key) !== value);
    const problem =
      `could not set ${changes.map(([key]) => key).join(", ")} in Secret "${name}": ` +
      (isForeign ? `it was not created by Quorate for cluster ${this.cluster}` : "it is immutable");
    if ((isForeign || secret.immutable) && changes.every(([key]) => isOptional(key))) {
      this.warn(`warning: ${problem}`);
      return { action: "kept", values };
    }
    if (isForeign)
      throw new Failure("secret_not_owned", problem, {
        hint:
          `use another name, or allow changes with \`kubectl label --overwrite -n ${this.api.namespace} secret ` +
          `${name} ${ownLabels.map((label) => label.join("=")).join(" ")}\``,
      });
    const patch = { metadata: { resourceVersion }, data: encode(changes) };
    return { action: "updated", values: valuesOf(await this.api.mergePatch("secrets", name, patch)) };
  }

  private async retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
    let reported = "";
    for (let delayMs = FIRST_DELAY_MS; ; delayMs = Math.min(2 * delayMs, MAX_DELAY_MS)) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (!isTransient(error) || performance.now() >= this.deadlineMs) throw apiFailure(error);
        if (error.message !== reported) this.warn(`${error.message}; retrying`);
        reported = error.message;
      }
      await sleep(delayMs);
    }
  }
}

function isTransient({ status }: ApiError): boolean {
  return status === null || status >= 500 || TRANSIENT_STATUSES.includes(status);
}

function apiFailure({ status, message }: ApiError): Failure {
  const hint = status === 403 ? "grant the service account get, create and patch on this Secret" : undefined;
  return new Failure("kubernetes_api_failed", message, { hint });
}

function valuesOf({ data }: ApiObject): StringMap {
  return Object.fromEntries(Object.entries(data ?? {}).map(([key, text]) => [key, `${Buffer.from(text, "base64")}`]));
}

function encode(entries: readonly (readonly [string, string])[]): StringMap {
  return Object.fromEntries(entries.map(([key, text]) => [key, Buffer.from(text).toString("base64")]));
}
