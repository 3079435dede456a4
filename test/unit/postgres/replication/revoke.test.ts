import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it } from "vitest";
import { finalPosition, REPLAY_PAUSE, REPLAY_RESUME } from "../../../../src/postgres/replication/revoke.js";
import type { SqlRunner } from "../../../../src/postgres/session/runner.js";
import { tempDir } from "../../../support/temp_dir.js";

it("terminates a walreceiver that starts late, and reads the final position afterwards", async () => {
  const receiver = spawn("sleep", ["60"]);
  const ended = once(receiver, "exit");
  let paused = false;
  const session = {
    query: async (text: string) => {
      if (text === REPLAY_PAUSE || text === REPLAY_RESUME) {
        paused = text === REPLAY_PAUSE;
        return [];
      }
      const running = receiver.exitCode === null && receiver.signalCode === null;
      return [
        {
          loaded_at: "now",
          receiver_pid: running ? receiver.pid : null,
          receive_lsn: "0/60",
          in_conflict: false,
          replay_lsn: running ? "0/40" : "0/60",
          pause_state: paused ? "paused" : "not paused",
          startup_wait: running ? "RecoveryWalStream" : "RecoveryRetrieveRetryInterval",
        },
      ];
    },
  } as unknown as SqlRunner;
  const identify = async () => ({ systemIdentifier: 1n, timeline: 2n, lsn: 0x60n, names: "" });
  const control = { identify, setAutoConf: async () => undefined, reload: async () => undefined };
  const position = await finalPosition({ session, control, dataDir: await tempDir(), deadlineMs: 10_000 });
  expect(position).toEqual({ timeline: 2n, lsn: 0x60n });
  expect((await ended)[1]).toBe("SIGTERM");
});
