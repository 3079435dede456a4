/** The settings that the sidecars have loaded from their files, from which the first version starts. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { lookUp } from "../../../core/lookup.js";
import type { SettingsDocument } from "../../../core/messages/cluster_settings.js";
import { changedNames, LINE_KEYS } from "../decide.js";
import { dataNodesIn } from "./propagation.js";
import { requireStatuses, type Session } from "./session.js";

export interface FileSettings {
  readonly document: SettingsDocument;
  /** The parameters, or `hba`, that remain in effect from the files. */
  readonly leftOut: readonly string[];
  /** What is not the same on all nodes. `text` gives each node's value. */
  readonly differences: readonly { readonly name: string; readonly text: string }[];
}

/** @param source the node whose file provides the document. The other data nodes are compared with it. */
export async function readFileSettings(session: Session, source: NodeConfig): Promise<FileSettings> {
  const { config, sidecars, warn } = session;
  const replies = await Promise.all(
    dataNodesIn(config, await requireStatuses(session)).map(async ({ id }) => {
      const node = config.nodes.find((each) => each.id === id);
      const reason = `the node is not listed in ${config.file}`;
      return { id, reply: node === undefined ? ({ ok: false, reason } as const) : await sidecars.running(node) };
    }),
  );
  const files = replies.flatMap(({ id, reply }) => {
    if (!reply.ok) {
      if (id !== source.id) warn(`could not compare the settings in the file of ${id}: ${reply.reason}`);
      return [];
    }
    const { cluster_settings: settings, changed_since, file } = reply.running;
    if (changed_since === true) warn(`${file} on ${id} was modified after it was loaded; the loaded settings are used`);
    return settings === undefined ? [] : [{ id, ...settings }];
  });
  const base = files.find(({ id }) => id === source.id);
  if (base === undefined) {
    const reply = replies.find(({ id }) => id === source.id)?.reply;
    const message = `could not read the configuration of ${source.id}: ${reply?.ok === false ? reply.reason : "it is not a data node"}`;
    throw new CommandFailed(EXIT.unreachable, "no_sidecar_answered", message);
  }
  const names = new Set(files.flatMap(({ document }) => changedNames(base.document, document)));
  return {
    document: base.document,
    leftOut: [...new Set(files.flatMap(({ left_out }) => left_out))].sort(),
    differences: [...names].map((name) => ({
      name,
      text: `${name} (${files.map(({ id, document }) => `${id}: ${valueText(document, name)}`).join(", ")})`,
    })),
  };
}

function valueText(document: SettingsDocument, name: string): string {
  const key = LINE_KEYS.find((each) => each === name);
  const value = key === undefined ? lookUp(document.settings, name) : document[key];
  return value == null ? "not set" : JSON.stringify(value);
}
