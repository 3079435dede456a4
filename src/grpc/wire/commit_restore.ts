/** Codecs for the request that replaces the cluster's state. */

import type { CommitRestoreRequest, CommitRestoreResult, RestoreSource } from "../../core/messages/restore.js";
import * as pb from "../gen/quorate/v1/admin.js";
import { handoverRefusal, kind, type Rest, under, unknown } from "./admin_results.js";
import { codec } from "./codec.js";
import { flag, leaderTerm, nodeId, requestTimeout, term, text, token } from "./kinds.js";
import { message, oneOf, orAbsent, when } from "./table.js";

const source = oneOf<RestoreSource, pb.CommitRestoreSource>("directory", {
  restored: when(
    token,
    (value) => (value.kind === "restored" ? value.id : undefined),
    (id): RestoreSource => ({ kind: "restored", id }),
  ),
  previous: when(
    leaderTerm,
    (value) => (value.kind === "previous" ? value.term : undefined),
    (read): RestoreSource => ({ kind: "previous", term: read }),
  ),
});

export const commitRestoreRequest = codec(
  "CommitRestore",
  pb.CommitRestoreRequest,
  message<CommitRestoreRequest, pb.CommitRestoreRequest>({
    source,
    bootstrap: flag,
    minTerm: term,
    lastRestoreTerm: term,
    assumeNoMigration: orAbsent(flag),
    dryRun: flag,
    deadlineMs: requestTimeout,
    cause: text,
  }),
);

const done = message<Rest<CommitRestoreResult, "done">, pb.CommitRestoreDone>({
  leader: nodeId,
  term: leaderTerm,
  restoreTerm: leaderTerm,
});

export const commitRestoreResponse = codec(
  "CommitRestore response",
  pb.CommitRestoreResponse,
  oneOf<CommitRestoreResult, pb.CommitRestoreResponse>("result", {
    done: kind("done", done),
    refused: kind("refused", under("refusal", handoverRefusal)),
    failed: kind("failed", message<Rest<CommitRestoreResult, "failed">, pb.CommitRestoreFailed>({ reason: text })),
    unknown: kind("unknown", unknown),
    planned: kind("planned", message<Rest<CommitRestoreResult, "planned">, pb.CommitRestorePlanned>({})),
  }),
);
