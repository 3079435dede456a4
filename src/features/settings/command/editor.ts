/** Lets the operator edit the settings in a temporary file, which is kept unless its content was stored. */

import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { AdminContext } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { runProgram } from "../../../platform/process/run_program.js";
import { isSameDocument } from "../decide.js";
import { formatDocument, parseDocumentText } from "../text/document.js";
import type { Base, Proposer } from "./change.js";
import { parseDocumentFile, readDocumentText } from "./document_file.js";
import { withDefaults } from "./proposers.js";
import type { Session } from "./session.js";

export class SettingsEditor implements Proposer {
  readonly merges = true;
  private draft: { readonly file: string; readonly original: string } | null = null;

  constructor(
    private readonly context: Pick<AdminContext, "env">,
    private readonly session: Session,
  ) {}

  readonly states = () => false;

  readonly propose = async (base: Base) => {
    const { context, session } = this;
    const original =
      `# The settings of cluster ${session.config.cluster}, version ${base.version}. Comments are not stored.\n` +
      `# To cancel, exit without changes.\n${formatDocument(base.document)}`;
    const file = await createDraft(context.env.TMPDIR || tmpdir(), original);
    this.draft = { file, original };
    await runEditor(context.env.VISUAL || context.env.EDITOR || "vi", file);
    const text = await readDocumentText(file);
    if (parseDocumentText(file, text).kind === "empty") return null;
    const { document } = await parseDocumentFile(context, session.config, file, text);
    return isSameDocument(document, base.document)
      ? null
      : { document: await withDefaults(session, base.document, document) };
  };

  /**
   * Removes the file, unless it holds changes that would be lost.
   * @returns the file if it is kept.
   */
  async finish(isStored: boolean): Promise<string | null> {
    if (this.draft === null) return null;
    const { file, original } = this.draft;
    // An unreadable file is kept, too.
    if (!isStored && (await readFile(file, "utf8").catch(() => null)) !== original) return file;
    await rm(dirname(file), { recursive: true, force: true });
    return null;
  }
}

async function createDraft(parent: string, text: string): Promise<string> {
  try {
    const file = join(await mkdtemp(join(parent, "quorate-edit-")), "settings.yaml");
    await writeFile(file, text, { mode: 0o600 });
    return file;
  } catch (error) {
    throw new CommandFailed(
      EXIT.failed,
      "editor_failed",
      `could not create a temporary file: ${(error as Error).message}`,
      { hint: "set TMPDIR" },
    );
  }
}

/** As in Git, the shell runs the editor, which may have arguments. Standard output is reserved for the result. */
async function runEditor(editor: string, file: string): Promise<void> {
  const { failure } = await runProgram("/bin/sh", ["-c", `${editor} "$1"`, "sh", file], {
    stdio: ["inherit", 2, "inherit"],
  });
  if (failure === null) return;
  throw new CommandFailed(
    EXIT.failed,
    "editor_failed",
    `editor "${editor}" ended with ${failure}; nothing was changed`,
    { hint: "check VISUAL and EDITOR, or use quorate config set or quorate config apply" },
  );
}
