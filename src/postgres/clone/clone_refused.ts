/** A clone was refused before copying began, or the source cannot provide a usable one. The message includes a hint. */
export class CloneRefused extends Error {
  override readonly name = "CloneRefused";
  readonly code = "clone_refused";
}
