import { readFile, writeFile } from "node:fs/promises";
import { quorate } from "../../harness/command.js";
import type { Scenario } from "../scenario.js";

/** A mistyped command must not wait. At this deadline it is killed, and has no exit code. */
const REFUSED_MS = 30_000;

/** Scenarios with typos and manual edits. */
export const MANUAL_INPUT: readonly Scenario[] = [
  {
    name: "commands-mistyped",
    kind: 6,
    description: "mistypes commands and node names",
    async run({ cluster }) {
      for (const args of [
        ["join", "n7"],
        ["remove", "n9"],
        ["switchover", "--to", "n8"],
        ["restart", "m1"],
        ["reload"],
      ]) {
        const { code, stderr } = await quorate([...args, "-c", cluster.config], REFUSED_MS);
        const commandLine = `quorate ${args.join(" ")}`;
        // Removing a node that is not a member succeeds, so that scripts can repeat it.
        if (code === null || (code === 0 && args[0] !== "remove"))
          throw new Error(`${commandLine} exited with code ${code}: ${stderr}`);
        if (args[0] !== "remove" && /\bremove\b/.test(stderr))
          throw new Error(`${commandLine} suggests removing something: ${stderr}`);
      }
      return {};
    },
  },
  {
    name: "policy-in-file",
    kind: 6,
    description: "changes the policy in the file, and assumes that it takes effect",
    async run({ cluster, defer }) {
      const before = await readFile(cluster.config, "utf8");
      defer(async () => {
        await cluster.restore(before);
        await cluster.restartSidecars();
      });
      await cluster.edit((file) => {
        file.policy = { at_least: 3 };
      });
      await cluster.restartSidecars();
      const named = /at.least.{1,3}3/;
      return {
        expectedProblem: named,
        mayBeHealthy: true,
        async verify() {
          const { text } = await cluster.status();
          if (!named.test(text)) throw new Error("status does not report that the policy in the file is not in effect");
        },
      };
    },
  },
  {
    name: "file-formatting",
    kind: 7,
    description: "rewrites the file with alternative spellings of its values",
    async run({ cluster }) {
      const text = await readFile(cluster.config, "utf8");
      const written = text
        .replace(/^founded: true$/m, "founded: Yes")
        .replace(/keep_wal: 512MB/, 'keep_wal: "512 MB"')
        .replaceAll(/^( {4}port: )(\d+)$/gm, '$1"$2"');
      if (written === text) throw new Error("the file has no value to respell");
      await writeFile(cluster.config, `# Changed by hand.\n${written}`);
      await cluster.restartSidecars();
      return {};
    },
  },
];
