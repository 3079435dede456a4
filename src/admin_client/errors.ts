import { Failure, type FailureOptions } from "../core/failure.js";

/** Exit codes of all commands except `status`. Scripts rely on these numbers. */
export const EXIT = {
  done: 0,
  /** The message states what was changed before the failure. */
  failed: 1,
  unreachable: 3,
  /** The operation is currently unsafe. The message names the missing nodes. */
  refused: 4,
  /** `quorate feed` cannot continue without a gap and must be resynchronized. */
  positionLost: 5,
  usage: 64,
  configuration: 78,
  interrupted: 130,
  /** `quorate fetch-wal` failed. PostgreSQL takes a code up to 125 for the end of the archive. */
  recoveryMustFail: 255,
} as const;

/** `quorate status` uses the exit codes of monitoring plugins instead. */
export const STATUS_EXIT = { healthy: 0, degraded: 1, noLeader: 2, unreachable: 3 } as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT] | (typeof STATUS_EXIT)[keyof typeof STATUS_EXIT];

/** Terminates a command with a message for the user, and an exit code and error code for scripts. */
export class CommandFailed extends Failure {
  constructor(
    readonly exitCode: ExitCode,
    code: string,
    reason: string,
    options?: FailureOptions,
  ) {
    super(code, reason, options);
  }
}
