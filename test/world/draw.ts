import { Rng } from "../sim/world/prng.js";
import type { Catalog } from "./catalog.js";
import { DEEDS, type Part } from "./part.js";
import { drawHabits } from "./parts/habits.js";
import { drawExtensions, drawLibraries } from "./parts/libraries.js";
import { drawNames } from "./parts/names.js";
import { drawOrigin } from "./parts/origins.js";
import { drawSettings } from "./parts/settings.js";

/** The maximum number of parts of each kind. */
const SETTINGS_MAX = 14;
const OTHERS_MAX = 3;
const DEEDS_MAX = 3;

/** Each kind has its own generator, so that adding a customization does not change the settings of a seed. */
export function drawWorld(seed: number, catalog: Catalog): readonly Part[] {
  const rng = (kind: string) => new Rng(seed, kind);
  const count = (kind: string, most = OTHERS_MAX) => rng(`number of ${kind}`).between(0, most);
  return [
    ...drawOrigin(rng("origin"), rng("adopted").below(2) === 0),
    ...drawNames(rng("names"), count("names")),
    ...drawSettings(rng("settings"), catalog, count("settings", SETTINGS_MAX)),
    ...drawLibraries(rng("libraries"), catalog, count("libraries")),
    ...drawExtensions(rng("extensions"), catalog, count("extensions")),
    ...drawHabits(rng("habits"), count("habits")),
    ...drawDeeds(rng("deeds")),
  ];
}

/** "leave" comes last, because no operation can follow it. */
function drawDeeds(rng: Rng): readonly Part[] {
  const drawn = Array.from({ length: rng.between(1, DEEDS_MAX) }, () => rng.pick(DEEDS));
  const deeds = [...drawn.filter((deed) => deed !== "leave"), ...drawn.filter((deed) => deed === "leave").slice(0, 1)];
  return deeds.map((deed) => ({
    what: `then: ${deed}`,
    deed,
    server: deed === "feed" ? { wal_level: "logical" } : {},
  }));
}

const SEARCHED = 20_000;

/** For each text, returns the first generated part whose description contains it. @throws if no seed generates one. */
export function partsLike(texts: readonly string[], catalog: Catalog): readonly Part[] {
  const found = new Map<string, Part>();
  for (let seed = 0; seed < SEARCHED && found.size < texts.length; seed++)
    for (const part of drawWorld(seed, catalog))
      for (const text of texts) if (part.what.includes(text) && !found.has(text)) found.set(text, part);
  return texts.map((text) => {
    const part = found.get(text);
    if (part === undefined) throw new Error(`no world has a part that matches "${text}"`);
    return part;
  });
}
