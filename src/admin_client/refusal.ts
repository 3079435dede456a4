/** A request that was refused without any change: its JSON, its text and its exit code. */

import { withHint } from "../core/failure.js";
import type { AdminRefusal } from "../core/messages/admin_requests.js";
import type { Refusal } from "../json_output/operation_schemas.js";
import { EXIT, type ExitCode } from "./errors.js";

export function exitCodeOf({ ok, refusal }: { readonly ok: boolean; readonly refusal: Refusal | null }): ExitCode {
  return ok ? EXIT.done : refusal !== null ? EXIT.refused : EXIT.failed;
}

export function newRefusal(code: string, reason: string, nextStep: string, missing: readonly string[] = []): Refusal {
  return { code, reason, missing: [...missing], next_step: nextStep };
}

/** Converts a refusal of the core or a sidecar. */
export function refusalJson({
  code,
  reason,
  missing,
  nextStep,
}: Omit<AdminRefusal, "code"> & Pick<Refusal, "code">): Refusal {
  return newRefusal(code, reason, nextStep, missing);
}

/** @param unchanged states that the cluster is unchanged. */
export function formatRefusal({ reason, next_step }: Refusal, unchanged = "nothing was changed"): string {
  return withHint(`request refused, ${unchanged}: ${reason}`, next_step, "open");
}

export function refusalText({ reason, nextStep }: { readonly reason: string; readonly nextStep: string }): string {
  return withHint(reason, nextStep, "open");
}

/** Describes a change that was refused, failed, or has an unknown outcome. */
export function describeChangeFailure({ refusal, reason }: { refusal: Refusal | null; reason: string | null }): string {
  return refusal === null ? (reason ?? "") : formatRefusal(refusal);
}
