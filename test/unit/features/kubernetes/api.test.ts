import { networkInterfaces } from "node:os";
import { expect, test } from "vitest";
import { KubernetesApi } from "../../../../src/features/kubernetes/api.js";
import { Reconciler } from "../../../../src/features/kubernetes/service/reconciler.js";
import { readZone } from "../../../../src/features/kubernetes/zone.js";
import { tempDir } from "../../../support/temp_dir.js";
import { MockApi, newServerCertificate } from "./mock_api.js";

test("reads, patches and applies objects, and reports conflicts", async () => {
  const mock = await MockApi.start();
  const api = await mock.client();
  expect(await api.find("configmaps", "a")).toBeNull();
  await expect(api.get("configmaps", "a")).rejects.toMatchObject({ status: 404 });
  const { resourceVersion } = (await api.create("configmaps", "a", { data: { x: "1" } })).metadata;
  await expect(api.create("configmaps", "a", { data: { x: "2" } })).rejects.toMatchObject({ status: 409 });
  await api.mergePatch("configmaps", "a", { metadata: { resourceVersion }, data: { y: "2" } });
  await expect(api.apply("configmaps", "a", { metadata: { resourceVersion } })).rejects.toMatchObject({ status: 409 });
  expect((await api.get("configmaps", "a")).data).toEqual({ x: "1", y: "2" });
});

test("uses a replaced token", async () => {
  const mock = await MockApi.start();
  const api = await mock.client();
  mock.put("pods", "pg-0");
  await api.get("pods", "pg-0");
  mock.rotateToken();
  expect((await api.get("pods", "pg-0")).metadata.name).toBe("pg-0");
});

test("a refusal has its status; a timeout, an abort and a refused connection have none", async () => {
  const mock = await MockApi.start();
  const api = await mock.client();
  mock.fail(403);
  await expect(api.find("pods", "pg-0")).rejects.toMatchObject({ name: "ApiError", status: 403 });
  mock.freeze();
  await expect(api.find("pods", "pg-0", { timeoutMs: 50 })).rejects.toMatchObject({ status: null });
  const aborted = api.find("pods", "pg-0", { timeoutMs: 600_000, signal: AbortSignal.timeout(50) });
  await expect(aborted).rejects.toMatchObject({ status: null });
  await mock.stop();
  await expect(api.find("pods", "pg-0")).rejects.toMatchObject({ status: null });
});

test("a throttled request is not repeated at once", async () => {
  const mock = await MockApi.start();
  const api = await mock.client();
  mock.fail(429);
  const errors: unknown[] = [];
  const pass = () => api.get("pods", "pg-0").then(() => null);
  const reconciler = new Reconciler({ pass, retryMs: 0, onResult: (error) => errors.push(error) });
  await reconciler.trigger();
  reconciler.close();
  expect(errors).toMatchObject([{ status: 429, retryAfterMs: 30_000 }]);
});

test("sends nothing to a server whose certificate is from another CA", async () => {
  const trusted = await MockApi.start();
  const other = await MockApi.start("127.0.0.1", await newServerCertificate("127.0.0.1"));
  const api = await KubernetesApi.inPod({ ...trusted.env, KUBERNETES_SERVICE_PORT: other.env.KUBERNETES_SERVICE_PORT });
  await expect(api.find("pods", "pg-0")).rejects.toMatchObject({ status: null });
});

test("connects to an IPv6 address", async ({ skip }) => {
  const addresses = Object.values(networkInterfaces()).flat();
  skip(!addresses.some((own) => own?.address === "::1"), "this host has no IPv6 loopback address");
  const api = await (await MockApi.start("::1", await newServerCertificate("::1"))).client();
  expect(await api.find("pods", "pg-0")).toBeNull();
});

test("fails outside a pod, and without a service account", async () => {
  await expect(KubernetesApi.inPod({})).rejects.toMatchObject({ code: "not_in_pod" });
  const env = { KUBERNETES_SERVICE_HOST: "127.0.0.1", QUORATE_SERVICE_ACCOUNT_DIR: await tempDir() };
  await expect(KubernetesApi.inPod(env)).rejects.toMatchObject({ code: "no_service_account" });
});

test("the zone is the pod's label, or else that of its Node", async () => {
  const mock = await MockApi.start();
  const api = await mock.client();
  const inZone = (zone: string) => ({ metadata: { labels: { "topology.kubernetes.io/zone": zone } } });
  mock.put("pods", "pg-0", { spec: { nodeName: "worker" } });
  mock.put("nodes", "worker");
  expect(await readZone(api, "pg-0")).toBeNull();
  mock.patch("nodes", "worker", inZone("a"));
  expect(await readZone(api, "pg-0")).toBe("a");
  mock.fail(403, ({ resource }) => resource === "nodes");
  await expect(readZone(api, "pg-0")).rejects.toMatchObject({ status: 403 });
  mock.patch("pods", "pg-0", inZone("b"));
  expect(await readZone(api, "pg-0")).toBe("b");
});
