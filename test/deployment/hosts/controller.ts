import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Engine, Host } from "./engine.js";
import { ROOT } from "./packages.js";

/** The copy of deploy/ansible on the controller. It also holds the inventory and `quorate-tls`. */
export const ANSIBLE_DIR = "/root/ansible";
/** The password of the application's role. No output of Ansible may contain it. */
export const PASSWORD = "never-logged-4711";

type Variables = Record<string, unknown>;

export interface PlaybookRun {
  readonly code: number;
  readonly out: string;
  /** The hosts on which a task reported a change, sorted. */
  readonly changed: readonly string[];
}

/** The administrator's machine. It runs Debian's Ansible, which logs in over SSH and uses sudo. */
export class Controller {
  /** The inventory, which is written before each run. */
  readonly vars: Variables = { ansible_user: "deploy", quorate_cluster: "shop" };
  readonly nodes: Record<string, Variables> = {};
  readonly poolers: Record<string, Variables> = {};
  readonly haproxy: Record<string, Variables> = {};

  private constructor(
    readonly host: Host,
    private readonly publicKey: string,
    private readonly logFile: string,
  ) {}

  static async start(engine: Engine, image: string, logFile: string): Promise<Controller> {
    const host = await engine.start("admin", `${engine.prefix}.9`, image, ["--init"]);
    await host.upload(join(ROOT, "deploy", "ansible"), ANSIBLE_DIR);
    const publicKey = await host.run(`set -e
      rm -rf ${ANSIBLE_DIR}/quorate-tls
      ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
      printf 'StrictHostKeyChecking accept-new\\nServerAliveInterval 5\\n' >~/.ssh/config
      cat ~/.ssh/id_ed25519.pub`);
    return new Controller(host, publicKey, logFile);
  }

  async authorize(host: Host): Promise<void> {
    await host.run(`install -d -o deploy ~deploy/.ssh && echo '${this.publicKey}' >~deploy/.ssh/authorized_keys`);
  }

  /** Copies a package from this machine, and names it in the inventory. */
  async usePackage(path: string): Promise<string> {
    const copy = `/root/${basename(path)}`;
    await this.host.upload(path, copy);
    this.vars.quorate_package = copy;
    return copy;
  }

  /** Replaces the role with that of another source tree. */
  async useRole(source: string): Promise<void> {
    await this.host.run(`rm -r ${ANSIBLE_DIR}/roles`);
    await this.host.upload(join(source, "deploy", "ansible", "roles"), `${ANSIBLE_DIR}/roles`);
  }

  async tryPlaybook(options = ""): Promise<PlaybookRun> {
    const groups = {
      quorate_nodes: { hosts: this.nodes },
      quorate_poolers: { hosts: this.poolers },
      quorate_haproxy: { hosts: this.haproxy },
    };
    await this.host.write(`${ANSIBLE_DIR}/inventory.yml`, JSON.stringify({ all: { vars: this.vars }, ...groups }));
    const command = `ansible-playbook -i inventory.yml playbook.yml --diff -v ${options}`;
    const { code, out } = await this.host.tryRun(`cd ${ANSIBLE_DIR} && ${command}`);
    appendFileSync(this.logFile, `$ ${command}\n${out}\n`);
    assert.doesNotMatch(out, new RegExp(`${PASSWORD}|PRIVATE KEY`), "Ansible logged a secret");
    const changed = [...out.matchAll(/^(\S+) +: ok=\d+ +changed=[1-9]/gm)].map(([, host = ""]) => host);
    return { code, out, changed: changed.sort() };
  }

  /** @returns the changed hosts. @throws if the playbook fails. */
  async playbook(options = ""): Promise<readonly string[]> {
    const { code, out, changed } = await this.tryPlaybook(options);
    assert.equal(code, 0, `ansible-playbook ${options} failed:\n${lastFailure(out)}`);
    return changed;
  }

  async expectNoChanges(options = ""): Promise<void> {
    assert.deepEqual(await this.playbook(options), [], `ansible-playbook ${options} reported changes`);
  }

  /** Expects the playbook to fail with this error code before it has changed anything. */
  async expectRefusal(errorCode: string, options = ""): Promise<void> {
    const { code, out, changed } = await this.tryPlaybook(options);
    assert.ok(code !== 0 && out.includes(`error code: ${errorCode}`), `expected ${errorCode}:\n${lastFailure(out)}`);
    assert.deepEqual(changed, []);
  }
}

const lastFailure = (out: string): string =>
  out.slice(out.lastIndexOf("TASK [", out.lastIndexOf("fatal:"))).slice(0, 4000);
