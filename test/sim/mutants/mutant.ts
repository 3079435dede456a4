/**
 * One guard of the protocol, broken on purpose. `src` has no switches for this: substitute.ts replaces the text while it
 * bundles the file, so all other tests run the shipped source.
 */
export interface Mutant {
  readonly name: string;
  /** Path from the root of the repository. */
  readonly file: string;
  /** Exact text. It must occur in the file exactly once, and contain no message text and no comment. */
  readonly find: string;
  /** The file must still type-check with it. Unlike `false`, `Boolean(0)` disables a branch and keeps the narrowing of types. */
  readonly replace: string;
  /** The rule that the mutant breaks, with the place in docs that explains it. */
  readonly why: string;
  /** A script of test/datadriven/scripts that kills it. kills.long.test.ts checks that it does. */
  readonly script: string;
}
