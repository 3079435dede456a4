/** One text replacement in a source file. */
export interface Edit {
  /** Path relative to the repository root. */
  readonly file: string;
  /** Exact text. It must occur in the file exactly once, and contain no message text and no comment. */
  readonly find: string;
  /**
   * The file must still type-check after the replacement. Unlike `false`, `Boolean(0)` disables a branch and keeps type
   * narrowing.
   */
  readonly replace: string;
}

/**
 * One deliberately disabled guard of the protocol. `src` has no switches for this: substitute.ts replaces the text
 * while bundling, so all other tests run the shipped source.
 */
export interface Mutant extends Edit {
  readonly name: string;
  /** Removes the other places that enforce the same rule. */
  readonly also?: readonly Edit[];
  /** The rule that the mutant violates, with a citation of the docs. */
  readonly why: string;
  /** A script in test/traces/scripts that kills the mutant, as verified by kills.long.test.ts. */
  readonly script: string;
}

export function editsOf(mutant: Mutant): readonly Edit[] {
  return [mutant, ...(mutant.also ?? [])];
}
