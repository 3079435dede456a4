import assert from "node:assert/strict";
import { haproxySection } from "../../../src/config/haproxy_section.js";
import { ANSIBLE_DIR } from "./controller.js";
import type { Host } from "./engine.js";
import type { Scenario } from "./scenarios.js";

const ROLE = `${ANSIBLE_DIR}/roles/quorate`;
/** Each value of `timings.detect`, and the milliseconds for which the role must choose the timers. */
const DETECT = [
  [undefined, 1500],
  ["200ms", 200],
  ["1500 msec", 1500],
  ["1555 milliseconds", 1555],
  ["2.5s", 2500],
  ["4 Seconds", 4000],
  ["1min", 60_000],
  [`\${DETECT:-15s}`, 15_000],
  [`\${DETECT}`, 5000],
] as const;
const CASES = DETECT.flatMap(([detect, detectMs]) => {
  const keys = detect === undefined ? {} : { timings: { detect } };
  return [
    { detectMs, isSlow: false, config: keys, node: {} },
    { detectMs, isSlow: true, config: keys, node: {} },
    { detectMs, isSlow: false, config: {}, node: keys },
  ];
});

/** Renders the role's template on the controller, with the role's own variables. */
async function expectTimersOfCommand(controller: Host): Promise<void> {
  const tasks = CASES.map(({ config, node, isSlow }, index) => ({
    template: { src: `${ROLE}/templates/haproxy.cfg.j2`, dest: `/tmp/haproxy-${index}.cfg` },
    vars: {
      quorate_config: config,
      quorate_members: { n1: { host: "n1" }, n2: { host: "n2", ...node } },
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
  for (const [index, { detectMs, isSlow }] of CASES.entries()) {
    const options = { detectMs, spansRegions: isSlow };
    const expected = `${haproxySection("write", "*:5000", [], options)}\n${haproxySection("read", "*:5001", [], options)}`;
    const file = await controller.run(`cat /tmp/haproxy-${index}.cfg`);
    assert.equal(file.slice(file.indexOf("listen ")).trim(), expected.trim());
  }
}

export const timersFollowDetect: Scenario = {
  name: "the role gives HAProxy the timers of `quorate config haproxy` for any timings.detect",
  run: ({ controller }) => expectTimersOfCommand(controller.host),
};
