/** The installations that `test:hosts` makes, each with the scenarios that run on it. */
import { allHostsLost, backupEnabled, installOnEmptyHosts } from "./backup_scenarios.js";
import type { HostCluster } from "./cluster.js";
import { timersFollowDetect } from "./haproxy_scenarios.js";
import { installSingleNode, installWithNpm, installWithRole, installWithWitness } from "./installations.js";
import { installForOverload, OVERLOAD } from "./overload_scenarios.js";
import * as playbook from "./playbook_scenarios.js";
import { installLastRelease, othersUpgraded, standbyUpgraded } from "./release_scenarios.js";
import { FAULTS, leaderLosesPower, type Scenario } from "./scenarios.js";
import { httpsRequired, installWithVirtualIp, VIRTUAL_IP } from "./virtual_ip_scenarios.js";

export interface Plan {
  readonly name: string;
  readonly install: (cluster: HostCluster) => Promise<void>;
  /** The scenarios by the name that `--only` selects. They run in this order on the same cluster. */
  readonly parts: Readonly<Record<string, readonly Scenario[]>>;
}

export const PLANS: readonly Plan[] = [
  {
    name: "three empty hosts and an application host",
    install: installWithRole,
    parts: {
      install: [playbook.secondRun, leaderLosesPower],
      settings: [playbook.refusals, playbook.reconfigured, playbook.changedByHand, playbook.restarted],
      upgrade: [playbook.upgraded],
      faults: FAULTS,
      members: [playbook.hostReplaced, playbook.grown],
    },
  },
  {
    name: "three hosts and an application host from npm",
    install: installWithNpm,
    parts: { npm: [playbook.takenOver, playbook.secondRun, leaderLosesPower] },
  },
  {
    name: "three hosts and an application host with the last release",
    install: installLastRelease,
    parts: { release: [standbyUpgraded, othersUpgraded, playbook.secondRun, leaderLosesPower] },
  },
  {
    name: "two data nodes and a witness",
    install: installWithWitness,
    parts: {
      package: [playbook.packageUpgraded],
      passwords: [playbook.rotated],
      witness: [playbook.secondRun, leaderLosesPower],
      "commit-guard": [playbook.guarded],
    },
  },
  {
    name: "two data nodes and a witness, with a shared directory",
    install: installOnEmptyHosts,
    parts: { backup: [backupEnabled, allHostsLost] },
  },
  {
    name: "two data nodes and a witness, with the default timings",
    install: installForOverload,
    parts: { overload: OVERLOAD },
  },
  {
    name: "three hosts with proxies and a virtual IP address",
    install: installWithVirtualIp,
    parts: { https: [timersFollowDetect, httpsRequired], "virtual-ip": [playbook.secondRun, ...VIRTUAL_IP] },
  },
  { name: "a single node", install: installSingleNode, parts: { "single-node": [playbook.secondRun] } },
];
