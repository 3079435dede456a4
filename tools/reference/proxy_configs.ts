/** The keepalived configuration that Quorate recommends. proxy_files.ts copies it to the manual and deploy/. */
import { fileURLToPath } from "node:url";
import type { Port } from "../../src/config/haproxy_section.js";

/** keepalived runs a copy of this script as `nobody`. It needs curl and ss. */
export const VIRTUAL_IP_CHECK = fileURLToPath(
  new URL("../../deploy/ansible/roles/quorate/files/quorate-vip-check", import.meta.url),
);

export interface VirtualIpOptions {
  /** With its prefix length. */
  readonly address: string;
  readonly device: string;
  /** The addresses of the other hosts that run keepalived. */
  readonly peers: readonly string[];
  /** The port on which the local HAProxy or PgBouncer listens, on all addresses. */
  readonly proxyPort: Port;
  /** HOST:PORT of each member's health checks. */
  readonly sidecars: readonly string[];
  readonly routerId?: number | string;
  /** The seconds without a primary after which a host offers the address to others. They must outlast a failover. */
  readonly primaryFall?: number | string;
  /** Where `VIRTUAL_IP_CHECK` is installed. */
  readonly script?: string;
}

/** One host's keepalived.conf. All hosts have the same priority, so one that returns does not take the address back. */
export function keepalivedConfig(options: VirtualIpOptions): string {
  const { routerId = 51, primaryFall = 5, script = "/usr/libexec/keepalived/quorate-vip-check" } = options;
  const sidecars = options.sidecars.join(" ");
  return `global_defs {
    vrrp_version 3
    enable_script_security
    script_user nobody
}
vrrp_script quorate_eligible {
    script "${script} eligible ${options.proxyPort} ${sidecars}"
    timeout 3
    fall 3
}
vrrp_script quorate_primary {
    script "${script} primary ${sidecars}"
    timeout 3
    fall ${primaryFall}
    weight -50
}
vrrp_instance quorate {
    interface ${options.device}
    virtual_router_id ${routerId}
    advert_int 0.5
    unicast_peer {
${options.peers.map((peer) => `        ${peer}\n`).join("")}    }
    virtual_ipaddress {
        ${options.address}
    }
    track_script {
        quorate_eligible
        quorate_primary
    }
}
`;
}
