/** Codecs for the parts of a ruleset change that concern the home region. */

import { type HomeSwitch, regionSettingsOf } from "../../core/ruleset/home.js";
import type { RegionSettings } from "../../core/ruleset/ruleset.js";
import type * as pb from "../gen/quorate/v1/admin.js";
import { flag, name } from "./kinds.js";
import { arranged, message, orNull } from "./table.js";

export const regionSettings = arranged(
  message<{ readonly home: string | null; readonly manualFailover: boolean }, pb.RegionSettings>({
    home: orNull(name),
    manualFailover: flag,
  }),
  (of: RegionSettings | null) => ({ home: of?.home ?? null, manualFailover: of?.failover === "manual" }),
  ({ home, manualFailover }) =>
    regionSettingsOf({ home: home ?? undefined, manualFailover: manualFailover || undefined }),
);

export const homeSwitch = message<HomeSwitch, pb.HomeSwitch>({ to: name, from: orNull(name) });
