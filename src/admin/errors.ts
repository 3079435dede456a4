/** The exit codes of all commands but `status`; scripts rely on these numbers. */
export const EXIT = {
  done: 0,
  /** The message says what changed before it failed. */
  failed: 1,
  nobodyAnswered: 3,
  /** Would not be safe now; the message names the missing nodes. */
  refused: 4,
  /** `quorate feed` cannot go on without a gap, and has to begin anew. */
  placeLost: 5,
  usage: 64,
  configuration: 78,
  interrupted: 130,
} as const;

/** `quorate status` uses the exit codes of monitoring plugins instead. */
export const STATUS_EXIT = { healthy: 0, degraded: 1, noLeader: 2, unreachable: 3 } as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT] | (typeof STATUS_EXIT)[keyof typeof STATUS_EXIT];

/** Ends a command with a message for people, and an exit code and an error code for scripts. */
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

/** The code of one of our own errors, or `fallback`. Codes of the OS and SQLSTATEs are not lowercase, and do not count. */
export function codeOf(error: unknown, fallback: string): string {
  const code = error instanceof Error && "code" in error ? error.code : null;
  return typeof code === "string" && /^[a-z][a-z0-9_]*$/.test(code) ? code : fallback;
}
