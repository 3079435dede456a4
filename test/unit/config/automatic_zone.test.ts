import { describe, expect, test } from "vitest";
import { initialRuleset } from "../../../src/config/initial_ruleset.js";
import { loadText } from "./config_text.js";

const text = (policy: string, automatic = "{ membership: true, zone: true }", labels = "") => `cluster: shop
nodes:
${[1, 2, 3].map((i) => `  n${i}: { host: 10.0.0.${i}${labels && `, labels: { zone: ${labels[i - 1]} }`} }`).join("\n")}
policy: ${policy}
insecure: true
automatic: ${automatic}
`;

describe("automatic.zone", () => {
  test.each(["{ zones: 2 }", "other_zone", "{ at_least: 2, of: { same: zone } }", "{ at_least: 2, of: { zone: b } }"])(
    "accepts the policy %s without labels, and bootstraps with the policy all",
    async (policy) => {
      const { config, lines } = await loadText(text(policy));
      expect(lines).toEqual([]);
      expect(config && initialRuleset(config).policy).toBe("all");
    },
  );

  test.each([
    ["majority", ""],
    ["{ zones: 2 }", "abc"],
  ])("bootstraps with the policy %s itself if the file suffices", async (policy, labels) => {
    const { config } = await loadText(text(policy, undefined, labels));
    expect(config && initialRuleset(config).policy).toEqual(config?.policy ?? "a valid file");
  });

  test.each([
    ["more zones than nodes", text("{ zones: 4 }"), "policy.zones"],
    ["too few zones in the file", text("{ zones: 2 }", undefined, "aaa"), "policy.zones"],
    ["a zone policy without the option", text("{ zones: 2 }", "{ membership: true }"), "policy.zones"],
    ["the option without membership", text("majority", "{ zone: true }"), "automatic.zone"],
  ])("rejects %s", async (_, file, path) => {
    const { config, locations } = await loadText(file);
    expect(config).toBeNull();
    expect(locations.map((location) => location.split(" ")[1])).toEqual([path]);
  });
});
