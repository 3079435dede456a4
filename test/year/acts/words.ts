import { readFile, writeFile } from "node:fs/promises";
import { quorate } from "../../pg/cluster/command.js";
import type { Act } from "../act.js";

/** A mistyped command must not wait. At this deadline it is killed, and has no exit code. */
const REFUSED_MS = 30_000;

/** Scenarios with typos and manual edits. */
export const WORDS: readonly Act[] = [
  {
    name: "commands-mistyped",
    kind: 6,
    does: "mistypes commands and node names",
    async play({ cluster }) {
      for (const words of [
        ["join", "n7"],
        ["remove", "n9"],
        ["switchover", "--to", "n8"],
        ["restart", "m1"],
        ["reload"],
      ]) {
        const { code, stderr } = await quorate([...words, "-c", cluster.config], REFUSED_MS);
        const typed = `quorate ${words.join(" ")}`;
        // Removing a node that is not a member succeeds, so that scripts can repeat it.
        if (code === null || (code === 0 && words[0] !== "remove"))
          throw new Error(`${typed} exited with code ${code}: ${stderr}`);
        if (words[0] !== "remove" && /\bremove\b/.test(stderr))
          throw new Error(`${typed} suggests removing something: ${stderr}`);
      }
      return {};
    },
  },
  {
    name: "policy-in-file",
    kind: 6,
    does: "changes the policy in the file, and assumes that it takes effect",
    async play({ cluster, later }) {
      const before = await readFile(cluster.config, "utf8");
      later(async () => {
        await cluster.restore(before);
        await cluster.restartSidecars();
      });
      await cluster.edit((file) => {
        file.policy = { at_least: 3 };
      });
      await cluster.restartSidecars();
      const named = /at.least.{1,3}3/;
      return {
        named,
        orGreen: true,
        async holds() {
          const { text } = await cluster.status();
          if (!named.test(text)) throw new Error("status does not report that the policy in the file is not in effect");
        },
      };
    },
  },
  {
    name: "handwriting",
    kind: 7,
    does: "rewrites the file with alternative spellings of its values",
    async play({ cluster }) {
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
