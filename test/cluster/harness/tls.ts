/** The certificates of a test cluster, in the layout of `quorate tls init`. */
import { existsSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { CERTIFICATE_DAYS, certificateNames, TLS_DIR, tlsPathsIn } from "../../../src/features/installation/layout.js";
import { type ClusterPlan, HOST } from "../../../src/local_cluster/plan.js";
import { identityDir, writeCertificateDir } from "../../../src/platform/tls/certificate_dir.js";
import type { Identity } from "../../../src/platform/tls/identity.js";
import { readMaterial, type TlsMaterial } from "../../../src/platform/tls/material.js";

/** Stands for the administrator's machine where a node is expected. It is not a valid node name. */
export const ADMINISTRATOR = "(administrator)";

/**
 * All hosts share one directory here, and a command prefers `quorate-tls/admin` to the certificate of any node. That
 * path is therefore a link to the certificate of the host on which commands are to run.
 */
export class Certificates {
  readonly #dir: string;
  #selected: string | null = null;

  constructor(homeDir: string) {
    this.#dir = join(homeDir, TLS_DIR);
  }

  /** Creates the CA and the nodes' certificates where they are missing. @returns a new one for the administrator. */
  async issue({ cluster, nodes }: ClusterPlan): Promise<TlsMaterial> {
    const members = nodes.map(({ id, witness = false }) => ({
      identity: { kind: "node", node: id } as const,
      hosts: certificateNames({ host: HOST, witness }),
    }));
    const admin = this.#directoryOf(ADMINISTRATOR);
    this.#selected = null;
    for (const path of [this.#link, admin]) await rm(path, { recursive: true, force: true });
    await this.#write(cluster, [...members, { identity: { kind: "admin" }, hosts: [] }]);
    await rename(this.#link, admin);
    const read = await readMaterial(tlsPathsIn(admin), { cluster, node: null, nowMs: Date.now() });
    if (read.kind === "refused") throw new Error(JSON.stringify(read.problems));
    return read.material;
  }

  /** @returns the directory of the certificate. */
  async issueForPooler({ cluster }: ClusterPlan): Promise<string> {
    const identity = { kind: "pooler" } as const;
    const directory = identityDir(this.#dir, identity);
    if (!existsSync(directory)) await this.#write(cluster, [{ identity, hosts: [] }]);
    return directory;
  }

  /** Replaces the certificates of the pooler, and of all nodes or only one, with ones that are renewed automatically. */
  async reissueRenewable({ cluster, nodes }: ClusterPlan, lifetimeMs: number, only?: string): Promise<void> {
    await writeCertificateDir({
      dir: this.#dir,
      cluster,
      members: [
        ...nodes
          .filter(({ id }) => id === (only ?? id))
          .map(({ id }) => ({ identity: { kind: "node", node: id } as const, hosts: [] })),
        { identity: { kind: "pooler" }, hosts: [] },
      ],
      nodes: nodes.map(({ id, witness = false, keys }) => ({ id, witness, observer: keys?.observer === true })),
      successorsMax: 20,
      renew: true,
      days: lifetimeMs / 86_400_000,
      nowMs: Date.now(),
    });
  }

  /** The node, or `ADMINISTRATOR`, whose certificate the commands present. */
  get selected(): string | null {
    return this.#selected;
  }

  select(host: string): void {
    if (host === this.#selected) return;
    const next = `${this.#link}.new`;
    rmSync(next, { force: true });
    symlinkSync(this.#directoryOf(host), next);
    renameSync(next, this.#link);
    this.#selected = host;
  }

  get #link(): string {
    return identityDir(this.#dir, { kind: "admin" });
  }

  #directoryOf(host: string): string {
    return host === ADMINISTRATOR
      ? join(this.#dir, "administrator")
      : identityDir(this.#dir, { kind: "node", node: host });
  }

  #write(cluster: string, members: readonly { identity: Identity; hosts: readonly string[] }[]): Promise<unknown> {
    return writeCertificateDir({
      dir: this.#dir,
      cluster,
      members,
      renew: false,
      days: CERTIFICATE_DAYS,
      nowMs: Date.now(),
    });
  }
}
