import { readFile } from "node:fs/promises";
import type { Client } from "@grpc/grpc-js";
import { onTestFinished, vi } from "vitest";
import { loadConfig } from "../../../../../src/config/load.js";
import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  SettingsRefusalCode,
  SettingsService,
  SettingsValidation,
  SettingsVersion,
} from "../../../../../src/core/messages/cluster_settings.js";
import { configurationText } from "../../../../../src/features/reload/reloadable.js";
import { RESOURCES_RPC } from "../../../../../src/features/settings/schema.js";
import * as channels from "../../../../../src/grpc/channel.js";
import { settingsChangeShape } from "../../../../../src/json_output/settings.js";
import { handleRpc } from "../../../../../src/sidecar/node/service.js";
import { cli } from "../../../../unit/cli/cli_run.js";
import { servedCluster } from "../../../../unit/cli/served_cluster.js";
import { type NodeJson, statusOf } from "../../../../unit/cli/statuses.js";
import { resourcesOf } from "../../../../unit/features/settings/resources.js";

const IDS = ["n1", "n2", "n3"];

export function refused(code: SettingsRefusalCode, validations: SettingsValidation[] = []): ChangeSettingsResult {
  return {
    kind: "refused",
    code,
    reason: code,
    nextStep: "none",
    nodes: validations.map(({ node }) => node),
    validations,
  };
}

export const validation = (node: string, findings: Partial<SettingsValidation> = {}): SettingsValidation => ({
  node,
  refusals: [],
  needsRestart: [],
  overridden: [],
  lockedOut: [],
  ...findings,
});

const { openChannel } = channels;

/** A command connects for each of its many requests, which costs far more than they do. These sidecars never stop. */
function keepConnections(): void {
  const clients = new Map<number, Client>();
  const spy = vi.spyOn(channels, "openChannel").mockImplementation((target) => {
    const client = clients.get(target.port) ?? openChannel(target);
    clients.set(target.port, client);
    return Object.assign(Object.create(client), { close: () => undefined });
  });
  onTestFinished(() => {
    spy.mockRestore();
    for (const client of clients.values()) client.close();
  });
}

/** Three sidecars on loopback that share one history of settings, and apply each version at once. */
export class FakeSettingsCluster {
  readonly versions: SettingsVersion[] = [];
  leader: string | null = "n1";
  term = 3;
  nodes: Record<string, Partial<NodeJson>> = {};
  validations = IDS.map((id) => validation(id));
  /** Each handles one request that is not a dry run. `store` does what a leader would. */
  readonly faults: ((store: () => ChangeSettingsResult) => ChangeSettingsResult)[] = [];
  readonly beforeDryRun: (() => void)[] = [];
  resources = (id: string) => resourcesOf(id);

  private constructor(readonly file: string) {}

  /**
   * The operator's file has no settings.
   * @param settingsOf the `postgres.settings` of each sidecar's file.
   */
  static async start(settingsOf: (id: string) => string = () => "{ work_mem: 4MB }") {
    const { file, serve } = await servedCluster();
    keepConnections();
    const cluster = new FakeSettingsCluster(file);
    for (const id of IDS) {
      const text = `${await readFile(file, "utf8")}postgres: { settings: ${settingsOf(id)} }\n`;
      const loaded = await loadConfig({ file, text, env: {}, secrets: "skip" });
      if (loaded.kind === "refused") throw new Error(JSON.stringify(loaded));
      const configuration = () => configurationText(loaded.config, id, { atMs: Date.now() + 1000, failed: null });
      const handlers = { snapshot: () => cluster.status(), configuration };
      const rpcs = [handleRpc(RESOURCES_RPC, async () => cluster.resources(id))];
      await serve(id, { ...handlers, rpcs, settings: cluster.service(id) });
    }
    return cluster;
  }

  get settings() {
    return this.versions.map(({ document }) => document.settings);
  }

  /** Stores a version as another operator would. */
  add(settings: Record<string, string>, more: Partial<SettingsVersion> = {}): void {
    const [version, createdAt] = [this.versions.length + 1, new Date().toISOString()];
    const document = { settings, hba: null, ident: null };
    this.versions.push({
      version,
      term: 3,
      document,
      author: "other",
      reason: "",
      createdAt,
      confirmBy: null,
      ...more,
    });
  }

  failOver(to: string | null): void {
    this.leader = to;
    this.term++;
  }

  text(args: readonly string[], env: Record<string, string> = {}) {
    return cli(["config", ...args, "-c", this.file], [], { USER: "dba", ...env });
  }

  async change(args: readonly string[], env: Record<string, string> = {}) {
    const run = await this.text([...args, "--json", ...(args[0] === "confirm" ? [] : ["--yes"])], env);
    return { ...run, json: settingsChangeShape.parse(JSON.parse(run.stdout)) };
  }

  private status(): string {
    const { leader, term } = this;
    const nodes = IDS.map((id) => [id, { settings_version: this.versions.length, ...this.nodes[id] }]);
    return JSON.stringify(statusOf({ leader, term, established: leader !== null }, Object.fromEntries(nodes)));
  }

  private service(id: string): SettingsService {
    return {
      // One version per response, as if they were large.
      read: async ({ upTo }) => ({ versions: this.versions.slice(0, upTo ?? undefined).slice(-1) }),
      validate: async () => validation(id),
      change: async (request) => {
        if (id !== this.leader) return refused("not_leader");
        const isDryRun = request.kind === "change" && request.dryRun;
        if (isDryRun) this.beforeDryRun.shift()?.();
        const fault = isDryRun ? undefined : this.faults.shift();
        return fault === undefined ? this.handle(request) : fault(() => this.handle(request));
      },
    };
  }

  private handle(request: ChangeSettingsRequest): ChangeSettingsResult {
    const { versions, validations } = this;
    const current = versions.at(-1);
    const base = request.kind === "change" ? request.baseVersion : request.version;
    if (base !== versions.length) return refused("settings_conflict");
    if (validations.some(({ refusals }) => refusals.length > 0)) return refused("settings_invalid", validations);
    if (request.kind === "confirm" && current !== undefined) {
      const { previous: _, ...confirmed } = current;
      versions[base - 1] = { ...confirmed, confirmBy: null };
    } else if (request.kind === "change") {
      const { document, author, reason, confirmWithinMs, dryRun } = request;
      if (dryRun) return { kind: "validated", version: base, validations, unreachable: [] };
      const confirmBy = new Date(Date.now() + (confirmWithinMs ?? 0)).toISOString();
      const rollback = confirmWithinMs === null ? {} : { confirmBy, previous: current?.document ?? document };
      this.add({}, { document, author, reason, ...rollback });
    }
    return { kind: "decided", version: versions.length, validations, unreachable: [] };
  }
}
