import { expect, test } from "vitest";
import { restrictToFollowers } from "../../../../src/postgres/replication/slots.js";
import type { SqlRunner } from "../../../../src/postgres/session/runner.js";
import { SIDECAR_SLOTS, SLOT_DROP } from "../../../../src/postgres/sql/slots.js";

test("retries dropping the slot of a former follower that reconnects just before the drop", async () => {
  const slot = "quorate_n3_52801be8b1fd36";
  let [slotExists, tries] = [true, 0];
  const query = async (text: string) => {
    if (text === SIDECAR_SLOTS)
      return slotExists ? [{ slot_name: slot, active_pid: null, lost: false, pins_rows: false }] : [];
    if (text !== SLOT_DROP) return [];
    tries += 1;
    if (tries === 1)
      throw Object.assign(new Error(`replication slot "${slot}" is active for PID 1`), { code: "55006" });
    slotExists = false;
    return [];
  };
  await restrictToFollowers({ query } as unknown as SqlRunner, [], 5_000);
  expect([slotExists, tries]).toEqual([false, 2]);
});
