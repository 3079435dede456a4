import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { BROKEN } from "./invariants.js";
import { replay } from "./replay.js";

const SCRIPTS_DIR = fileURLToPath(new URL("./scripts/", import.meta.url));
const scripts = readdirSync(SCRIPTS_DIR).filter((name) => name.endsWith(".txt"));

describe("each script produces its expected trace (update with -u)", () => {
  for (const name of scripts) {
    it(name.replace(/\.txt$/, "").replaceAll("_", " "), async () => {
      const text = readFileSync(`${SCRIPTS_DIR}${name}`, "utf8");
      const trace = replay(text);
      // Updating the snapshots must not turn an invariant violation into the expected trace.
      expect(trace).not.toMatch(BROKEN);
      await expect(trace).toMatchFileSnapshot(`./scripts/${name}`);
    });
  }
});
