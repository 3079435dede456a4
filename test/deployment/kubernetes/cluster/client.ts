/** Runs client_program.ts in a pod, and reads its results. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import type { Attempt, Route, Server, Target } from "./client_program.js";
import { eventually, run } from "./commands.js";
import { HOSTNAME_LABEL, type KubernetesNode, type NodeFaults } from "./nodes.js";
import type { Release } from "./release.js";

const PORT = 8080;
const HTTP_GET = `exec 3<>"/dev/tcp/$1/${PORT}"; printf 'GET %s HTTP/1.0\\r\\n\\r\\n' "$2" >&3; cat <&3`;
const SECRET_KEYS = {
  PGHOST: "host",
  PGPORT: "port",
  PGUSER: "username",
  PGPASSWORD: "password",
  PGDATABASE: "dbname",
};

async function bundle(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL("client_program.ts", import.meta.url))],
    write: false,
    bundle: true,
    platform: "node",
    target: "node26",
    external: ["pg-native", "pg-cloudflare"],
  });
  return outputFiles[0]!.text;
}

function podSpec(release: Release, name: string, node: KubernetesNode, routes: readonly Route[]) {
  const fromSecret = Object.entries(SECRET_KEYS).map(([name, key]) => ({
    name,
    valueFrom: { secretKeyRef: { name: release.secrets.app, key } },
  }));
  // The Secret of an older release has only `uri`, and a user's own Secret has neither key.
  const uri = Object.entries({ URI: "uri", URI_LIBPQ: "uri-libpq" }).map(([name, key]) => ({
    name,
    valueFrom: { secretKeyRef: { name: release.secrets.app, key, optional: true } },
  }));
  return {
    restartPolicy: "Never",
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 1,
    nodeSelector: { [HOSTNAME_LABEL]: node.hostnameLabel },
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: "client",
        image: release.image,
        imagePullPolicy: "IfNotPresent",
        command: ["node", "/program/client.cjs"],
        env: [
          ...fromSecret,
          ...uri,
          { name: "ROUTES", value: JSON.stringify(routes) },
          { name: "PORT", value: `${PORT}` },
        ],
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
        volumeMounts: [
          { name: "program", mountPath: "/program" },
          { name: "tls", mountPath: "/tls" },
        ],
      },
    ],
    volumes: [
      { name: "program", configMap: { name } },
      { name: "tls", secret: { secretName: release.secrets.tls, items: [{ key: "ca.crt", path: "ca.crt" }] } },
    ],
  };
}

export class Client {
  private address = "";

  private constructor(
    private readonly release: Release,
    private readonly faults: NodeFaults,
    private readonly name: string,
    readonly node: KubernetesNode,
    readonly routes: readonly Route[],
  ) {}

  /** Returns when every route works. */
  static async start(
    release: Release,
    faults: NodeFaults,
    name: string,
    node: KubernetesNode,
    routes: readonly Route[],
  ) {
    const client = new Client(release, faults, name, node, routes);
    await client.stop();
    await release.apply(
      { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { "client.cjs": await bundle() } },
      { apiVersion: "v1", kind: "Pod", metadata: { name }, spec: podSpec(release, name, node, routes) },
    );
    client.address = await eventually(`the pod ${name}`, async () => {
      const address = await release.kubectl("get", "pod", name, "-o", "jsonpath={.status.podIP}");
      assert.notEqual(address, "", "the pod has no address");
      return address;
    });
    await client.untilAcknowledged(0);
    return client;
  }

  async stop(): Promise<void> {
    await this.release.kubectl("delete", "pod", this.name, "--ignore-not-found");
  }

  /** All times of a client are on the clock of its node. */
  async now(): Promise<number> {
    return (await this.request<{ nowMs: number }>("clock")).nowMs;
  }

  attemptsSince(ms: number): Promise<readonly Attempt[]> {
    return this.request("attempts", ms);
  }

  /** Waits for a statement that was sent after `sinceMs` to succeed in each session, and returns the first to finish. */
  untilAcknowledged(sinceMs: number, routes = this.routes.map(({ name }) => name)): Promise<Attempt> {
    return eventually(`a successful statement of ${this.name}`, async () => {
      const attempts = await this.attemptsSince(sinceMs);
      const first = routes.flatMap((route) =>
        this.bySession(attempts, route).map((ofSession) => {
          const success = ofSession.find(({ sentMs, error }) => sentMs >= sinceMs && error === null);
          assert(success, `route ${route}: ${ofSession.at(-1)?.error ?? "no response"}`);
          return success;
        }),
      );
      return first.sort((a, b) => a.doneMs - b.doneMs)[0]!;
    });
  }

  /** Splits the attempts of one route. */
  bySession(attempts: readonly Attempt[], route: string): readonly (readonly Attempt[])[] {
    const length = this.routes.find(({ name }) => name === route)?.sessions ?? 1;
    return Array.from({ length }, (_, n) => attempts.filter((each) => each.route === route && each.session === n));
  }

  /** Waits until new connections to a Service all succeed. Returns when the last that failed was opened, if any did. */
  lastFailedConnection(target: Target, atLeastMs = 0): Promise<number | null> {
    return this.request("failures", { target, atLeastMs });
  }

  /** Breaks the connection of a route that has one session. */
  disconnect(route: string): Promise<void> {
    return this.request("disconnect", route);
  }

  server(target: Target): Promise<Server> {
    return this.request("server", target);
  }

  async acknowledgedRows(): Promise<number> {
    return (await this.request<{ acknowledged: number }>("clock")).acknowledged;
  }

  /** Returns those of the first `count` acknowledged rows that the server lacks. */
  missingRows(target: Target, count: number): Promise<readonly string[]> {
    return this.request("missing", { target, count });
  }

  /** Goes through the client's node if possible, because that also works while the API server is frozen. */
  private async request<T>(resource: string, argument: unknown = null): Promise<T> {
    const path = `/${resource}?argument=${encodeURIComponent(JSON.stringify(argument))}`;
    const proxy = `/api/v1/namespaces/${this.release.namespace}/pods/${this.name}:${PORT}/proxy`;
    const response =
      this.faults.skipReason(["ON_NODE"]) === null
        ? await run(this.faults.onNode(this.node.name, HTTP_GET, this.address, path))
        : await run(["kubectl", "get", "--raw", proxy + path]);
    const { value, error } = JSON.parse(response.slice(response.indexOf("{")));
    if (error !== undefined) throw new Error(`${this.name}: ${resource}: ${error}`);
    return value;
  }
}
