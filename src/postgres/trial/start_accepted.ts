import { explain } from "../../platform/errors.js";
import { DamagedWal } from "../data_directory/wal_damage.js";
import { Instance } from "../server/instance.js";
import type { SafeStartOptions } from "../server/start_options.js";
import type { AcceptedSettings } from "./accepted_settings.js";

/** What Postgres refuses is left out first, then all that is new. */
const ATTEMPTS = 3;

/** Starts Postgres with the settings of the operator, or with those of them that it takes. */
export async function startAccepted(
  accepted: AcceptedSettings,
  wanted: SafeStartOptions,
  warn: (text: string, cause: unknown) => void,
  closing: AbortSignal,
): Promise<Instance> {
  const { superuser } = wanted.hba;
  let start = await accepted.begin(wanted);
  for (let attempt = 1; ; attempt++) {
    try {
      const instance = await Instance.start({ start, superuser, warn });
      await accepted.worked(wanted);
      return instance;
    } catch (error) {
      // New settings must not be set aside for a failure that they did not cause.
      if (error instanceof DamagedWal) throw error;
      const instead = closing.aborted || attempt === ATTEMPTS ? null : await accepted.instead(wanted, explain(error));
      if (instead === null) throw error;
      start = instead;
    }
  }
}
