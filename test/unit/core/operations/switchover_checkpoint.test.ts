import { expect, test } from "vitest";
import { lagsOnlyByCheckpoint } from "../../../../src/core/operations/switchover_checkpoint.js";
import type { LeaderTransfer } from "../../../../src/core/state/operations.js";
import { StepContext } from "../../../../src/core/state/step_context.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { freshState } from "../../sidecar/event_loop/scripted_ports.js";

const MB = 1n << 20n;
const START = 100n * MB;

test.each([
  ["replay has stood still since the checkpoint began", START, START - 1n, START + 32n * MB, true],
  ["no checkpoint has begun", undefined, START, START + 32n * MB, false],
  ["the follower was already behind", START, START - 2n * MB, START + 32n * MB, false],
  ["replay is advancing", START, START + 2n * MB, START + 32n * MB, false],
  ["much has been written meanwhile", START, START, START + 65n * MB, false],
  ["the replay position is unknown", START, null, START + 32n * MB, false],
])("whether a switchover tolerates the lag if %s", (_, checkpointLsn, replayLsn, flushLsn, expected) => {
  const fresh = freshState();
  const leaderTransfer = { checkpointLsn } as LeaderTransfer;
  const ctx = new StepContext({ ...fresh, volatile: { ...fresh.volatile, leaderTransfer } });
  expect(lagsOnlyByCheckpoint(ctx, { ...statusOf(fresh), replayLsn, flushLsn })).toBe(expected);
});
