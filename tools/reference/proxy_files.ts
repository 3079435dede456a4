/** The files that repeat the recommended settings of PgBouncer, HAProxy and keepalived. */

import { haproxySection } from "../../src/config/haproxy_section.js";
import { PGBOUNCER_LINES } from "../../src/config/pgbouncer_settings.js";
import { keepalivedConfig } from "./proxy_configs.js";
import { withRegion } from "./region.js";

const ROLE = "deploy/ansible/roles/quorate";

const fenced = (language: string, text: string) => `\`\`\`${language}\n${text}\`\`\`\n`;

/** Repeats each line that uses `item` for all elements of an Ansible variable. */
const forEach = (variable: string, text: string) =>
  text.replace(/^.*\{\{ item\b.*\n/gm, `{% for item in ${variable} %}\n$&{% endfor %}\n`);

const threeNodes = (hostPrefix: string) =>
  [1, 2, 3].map((n) => ({ id: `n${n}`, host: `${hostPrefix}${n}`, pgPort: 5432, httpPort: 8008 }));

/** The expected contents, by path in the repository. */
export function proxyFiles(): Record<string, string> {
  const ini = `${PGBOUNCER_LINES.join("\n")}\n`;
  const yaml = ini.replaceAll(" = ", ": ");
  const item = {
    id: "{{ item.id }}",
    host: "{{ item.host }}",
    pgPort: "{{ item.port }}",
    httpPort: "{{ item.http_port }}",
  };
  const roleHaproxy = (["write", "read"] as const).map((kind) => {
    const of = (name: string) => `{{ timers.${kind}.${name} }}`;
    const timeouts = [`timeout connect ${of("connect_ms")}ms`, "timeout check 1s", `retries ${of("retries")}`];
    const timers = { timeouts, checks: of("checks"), serverKeepalives: of("server_keepalives") };
    return haproxySection(kind, `*:{{ quorate_haproxy_${kind}_port }}`, [item], { timers });
  });
  const roleKeepalived = keepalivedConfig({
    address: "{{ quorate_virtual_ip }}",
    device: "{{ quorate_virtual_ip_interface }}",
    peers: ["{{ item }}"],
    proxyPort: "{{ quorate_virtual_ip_port }}",
    sidecars: ["{{ quorate_virtual_ip_sidecars | join(' ') }}"],
    routerId: "{{ quorate_virtual_ip_router_id }}",
    primaryFall: "{{ [5, (quorate_detect_ms | int / 1000) | round(0, 'ceil') | int + 3] | max }}",
  });
  const manualKeepalived = keepalivedConfig({
    address: "10.0.0.100/24",
    device: "eth0",
    peers: ["10.0.0.2", "10.0.0.3"],
    proxyPort: 5000,
    sidecars: threeNodes("10.0.0.").map(({ host, httpPort }) => `${host}:${httpPort}`),
  });
  return Object.fromEntries([
    withRegion(
      "docs/connecting/pgbouncer.md",
      fenced("ini", `[databases]\n%include /etc/pgbouncer/quorate.ini\n\n[pgbouncer]\n${ini}`),
    ),
    withRegion("deploy/docker/pooler/pgbouncer.ini", ini),
    withRegion("deploy/helm/quorate/files/pgbouncer.yaml", yaml),
    withRegion(`${ROLE}/vars/main.yml`, yaml),
    withRegion(
      "docs/connecting/haproxy.md",
      fenced("", haproxySection("write", "*:5000", threeNodes("10.0.0."))),
      fenced("text", manualKeepalived),
    ),
    withRegion(
      "deploy/docker/haproxy/haproxy.cfg",
      `${haproxySection("write", "*:5000", threeNodes("n"))}\n${haproxySection("read", "*:5001", threeNodes("n"))}`,
    ),
    withRegion(`${ROLE}/templates/haproxy.cfg.j2`, forEach("quorate_haproxy_servers", roleHaproxy.join("\n"))),
    withRegion(`${ROLE}/templates/keepalived.conf.j2`, forEach("quorate_virtual_ip_peers", roleKeepalived)),
  ]);
}
