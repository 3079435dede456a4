import { expect, test } from "vitest";
import { tempDir } from "../../support/temp_dir.js";
import { loadText } from "./config_text.js";

const FULL = `cluster: shop
nodes:
  n1: { host: 10.0.0.1, port: 7001, data_dir: /d/1, labels: { zone: a }, observer: no }
  n2: { host: 10.0.0.2, http: { port: 8002, host: 10.0.0.2 }, log: { level: info } }
  n3: { host: 10.0.0.3, postgres: { port: 5003 } }
  n4: { host: 10.0.0.3, port: 7004, http: { port: 8004 }, postgres: { port: 5004 } }
policy: { at_least: 3 }
insecure: yes
founded: yes
postgres:
  superuser: { user: admin }
  replication: { user: copies }
  settings: { work_mem: 8MB }
  hba: ["host all all all md5"]
rejoin: { max_rate: 100MB, at_once: 2, keep_wal: 4GB }
timings: { detect: 2s }
`;
const KEYS = [...FULL.matchAll(/(\w+): (?=[^\s{[]|[{[])/g)].map(({ index, 0: key }) => index + key.length);

/** Returns the end of the value at `start`: its matching bracket, or the delimiter after a scalar. */
function endOf(text: string, start: number): number {
  let depth = 0;
  for (let i = start; i < text.length; i++) {
    const char = text.charAt(i);
    if (depth === 0 && /[,}\]\n]/.test(char)) return i;
    if ("{[".includes(char)) depth++;
    if ("}]".includes(char)) depth--;
  }
  return text.length;
}

test("one invalid value never causes a second problem", async () => {
  expect(await loadText(FULL)).toMatchObject({ config: { cluster: "shop" } });
  const directory = await tempDir();
  const several: string[] = [];
  for (const start of KEYS) {
    for (const wrong of ["", "-1", "'? ?'", "[[]]", "{ host: 7 }", "$" + "{MISSING}"]) {
      const text = FULL.slice(0, start) + wrong + FULL.slice(endOf(FULL, start));
      const { config, lines } = await loadText(text, directory);
      if (config === null && lines.length > 1) several.push([text.slice(start - 15, start + 12), ...lines].join("\n"));
    }
  }
  expect(several).toEqual([]);
});
