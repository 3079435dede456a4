import assert from "node:assert/strict";
import { DETECT_DEFAULT_MS } from "../../../src/config/derive.js";
import { haproxySection } from "../../../src/config/haproxy_section.js";
import { parseDuration } from "../../../src/config/units.js";
import { ANSIBLE_DIR } from "./controller.js";
import type { Host } from "./engine.js";
import type { Scenario } from "./scenarios.js";

const ROLE = `${ANSIBLE_DIR}/roles/quorate`;
const DETECT = [undefined, "200ms", "1500 msec", "1555 milliseconds", "2.5s", "4 Seconds", "15s", "1min"];
const CASES = DETECT.flatMap((detect) => [false, true].map((isSlow) => ({ detect, isSlow })));

/** Renders the role's template on the controller, with the role's own variables. */
async function expectTimersOfCommand(controller: Host): Promise<void> {
  const tasks = CASES.map(({ detect, isSlow }, index) => ({
    template: { src: `${ROLE}/templates/haproxy.cfg.j2`, dest: `/tmp/haproxy-${index}.cfg` },
    vars: {
      quorate_config: detect === undefined ? {} : { timings: { detect } },
      quorate_haproxy_check_ssl: false,
      quorate_haproxy_write_port: 5000,
      quorate_haproxy_read_port: 5001,
      quorate_haproxy_servers: [],
      quorate_haproxy_connects_slowly: isSlow,
    },
  }));
  const play = { hosts: "localhost", gather_facts: false, vars_files: [`${ROLE}/vars/main.yml`], tasks };
  await controller.write("/tmp/timers.yml", JSON.stringify([play]));
  await controller.run("ansible-playbook /tmp/timers.yml");
  for (const [index, { detect, isSlow }] of CASES.entries()) {
    const options = { detectMs: parseDuration(detect ?? "") ?? DETECT_DEFAULT_MS, spansRegions: isSlow };
    const expected = `${haproxySection("write", "*:5000", [], options)}\n${haproxySection("read", "*:5001", [], options)}`;
    const file = await controller.run(`cat /tmp/haproxy-${index}.cfg`);
    assert.equal(file.slice(file.indexOf("listen ")).trim(), expected.trim());
  }
}

export const timersFollowDetect: Scenario = {
  name: "the role gives HAProxy the timers of `quorate config haproxy` for any timings.detect",
  run: ({ controller }) => expectTimersOfCommand(controller.host),
};
