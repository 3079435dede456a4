import { Rng } from "../../simulation/world/prng.js";
import type { Catalog } from "./catalog.js";
import { OPERATIONS, type Part } from "./part.js";
import { drawCustomizations } from "./parts/customizations.js";
import { drawExtensions, drawLibraries } from "./parts/libraries.js";
import { drawNames } from "./parts/names.js";
import { drawOrigin } from "./parts/origins.js";
import { drawSettings } from "./parts/settings.js";

/** The maximum number of parts of each kind. */
const SETTINGS_MAX = 14;
const OTHERS_MAX = 3;
const OPERATIONS_MAX = 3;

/** Each kind has its own generator, so that adding a customization does not change the settings of a seed. */
export function generateWorld(seed: number, catalog: Catalog): readonly Part[] {
  const rng = (kind: string) => new Rng(seed, kind);
  const count = (kind: string, maximum = OTHERS_MAX) => rng(`number of ${kind}`).between(0, maximum);
  return [
    ...drawOrigin(rng("origin"), rng("adopted").below(2) === 0),
    ...drawNames(rng("names"), count("names")),
    ...drawSettings(rng("settings"), catalog, count("settings", SETTINGS_MAX)),
    ...drawLibraries(rng("libraries"), catalog, count("libraries")),
    ...drawExtensions(rng("extensions"), catalog, count("extensions")),
    ...drawCustomizations(rng("habits"), count("habits")),
    ...drawOperations(rng("deeds")),
  ];
}

/** "leave" comes last, because no operation can follow it. */
function drawOperations(rng: Rng): readonly Part[] {
  const drawn = Array.from({ length: rng.between(1, OPERATIONS_MAX) }, () => rng.pick(OPERATIONS));
  const operations = [
    ...drawn.filter((operation) => operation !== "leave"),
    ...drawn.filter((operation) => operation === "leave").slice(0, 1),
  ];
  return operations.map((operation) => ({
    description: `then: ${operation}`,
    operation,
    server: operation === "feed" ? { wal_level: "logical" } : {},
  }));
}

const SEEDS_TO_SEARCH = 20_000;

/** For each text, returns the first generated part whose description contains it. @throws if no seed generates one. */
export function partsMatching(texts: readonly string[], catalog: Catalog): readonly Part[] {
  const partsByText = new Map<string, Part>();
  for (let seed = 0; seed < SEEDS_TO_SEARCH && partsByText.size < texts.length; seed++)
    for (const part of generateWorld(seed, catalog))
      for (const text of texts)
        if (part.description.includes(text) && !partsByText.has(text)) partsByText.set(text, part);
  return texts.map((text) => {
    const part = partsByText.get(text);
    if (part === undefined) throw new Error(`no world has a part that matches "${text}"`);
    return part;
  });
}
