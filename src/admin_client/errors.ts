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
export class CommandFailed extends Error {
  override readonly name = "CommandFailed";

  /** @param code identifies the cause, in snake_case. It is a released interface, unlike the message. */
  constructor(
    readonly exitCode: ExitCode,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

/** A usage error that one word causes, such as an unknown node name. A command line without that word may succeed. */
export class RejectedWord extends CommandFailed {
  constructor(
    readonly word: string,
    code: string,
    message: string,
  ) {
    super(EXIT.usage, code, message);
  }
}

/**
 * Returns the code of a Quorate error, or `fallback`. OS error codes and SQLSTATEs are not lower case and are ignored.
 */
export function errorCodeOf(error: unknown, fallback: string): string {
  const code = error instanceof Error && "code" in error ? error.code : null;
  return typeof code === "string" && /^[a-z][a-z0-9_]*$/.test(code) ? code : fallback;
}
