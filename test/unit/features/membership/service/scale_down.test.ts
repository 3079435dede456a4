import { pino } from "pino";
import { describe, expect, test } from "vitest";
import { PublishedConfig } from "../../../../../src/features/membership/service/published_config.js";
import { leaveIfUnlisted, type ScaleDownOptions } from "../../../../../src/features/membership/service/scale_down.js";
import { VALID_CONFIG } from "../../../config/config_text.js";
import { MockApi } from "../../kubernetes/mock_api.js";

const AUTOMATIC = `${VALID_CONFIG}automatic: { membership: true }\n`;

async function stopPod(self: string, prepare: (api: MockApi) => void, more: Partial<ScaleDownOptions> = {}) {
  const api = await MockApi.start();
  api.put("configmaps", "pg", { data: { "quorate.yaml": AUTOMATIC } });
  prepare(api);
  const client = await api.client();
  const published = new PublishedConfig(async () => client, "pg", { cluster: "shop", file: "/etc/quorate.yaml" });
  const problems: string[] = [];
  const result = await leaveIfUnlisted({
    self,
    readPublished: () => published.read(),
    isRemoved: () => false,
    signal: new AbortController().signal,
    reportProblems: (_, reported) => problems.push(...reported.map(({ code }) => code)),
    logger: pino({ enabled: false }),
    ...more,
  });
  return { result, problems };
}

const publish = (text: string) => (api: MockApi) => api.put("configmaps", "pg", { data: { "quorate.yaml": text } });

describe("a stopping pod", () => {
  test.each<[string, string, (api: MockApi) => void, string]>([
    ["is listed", "n3", () => undefined, "listed"],
    ["finds automatic.membership turned off", "n4", publish(VALID_CONFIG), "listed"],
    ["finds no ConfigMap", "n4", (api) => api.delete("configmaps", "pg"), "unknown"],
    ["finds an invalid file", "n4", publish("nodes: {}"), "unknown"],
    ["finds the file of another cluster", "n4", publish(AUTOMATIC.replace("shop", "other")), "unknown"],
    ["gets no response", "n4", (api) => api.freeze(), "unknown"],
  ])("does not wait if it %s", async (_, self, prepare, result) => {
    expect(await stopPod(self, prepare)).toEqual({ result, problems: [] });
  });

  test.each<[string, Partial<ScaleDownOptions>]>([
    ["its time limit", { timeoutMs: 200 }],
    ["a failure of the sidecar", { signal: AbortSignal.abort() }],
  ])("that is not removed stops at %s", async (_, more) => {
    expect(await stopPod("n4", () => undefined, more)).toEqual({
      result: "not_removed",
      problems: ["leaving_cluster"],
    });
  });
});
