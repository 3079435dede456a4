/** `quorate reinit --from` passes its choice to the next sidecar in a file beside the data directory. */
import { rm, writeFile } from "node:fs/promises";
import { readIfExists } from "./exists.js";

export const CLONE_SOURCES = ["backup", "leader"] as const;
export type RequestedSource = (typeof CLONE_SOURCES)[number];

const pathOf = (dataDir: string) => `${dataDir}.source`;

/** @param source null removes the request. */
export async function setRequestedSource(dataDir: string, source: RequestedSource | null): Promise<void> {
  if (source === null) await rm(pathOf(dataDir), { force: true });
  else await writeFile(pathOf(dataDir), `${source}\n`, { mode: 0o600 });
}

export async function readRequestedSource(dataDir: string): Promise<RequestedSource | null> {
  const text = (await readIfExists(pathOf(dataDir))) ?? "";
  return CLONE_SOURCES.find((source) => source === text.trim()) ?? null;
}
