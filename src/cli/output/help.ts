/** The layout of `--help`: commands grouped by task, and all text wrapped to one width. */

import { type AddHelpTextContext, type AddHelpTextPosition, Command, Help, type Option } from "commander";
import { wrapNotes } from "./help_notes.js";
import { processTerminal } from "./terminal.js";

const MIN_WIDTH = 80;
const MAX_WIDTH = 100;

/** Also the order of the man page and the reference. */
const GROUPS: readonly (readonly [heading: string, commands: readonly string[]])[] = [
  ["Get started:", ["demo", "init", "setup", "deploy", "adopt", "run"]],
  ["Monitor and diagnose:", ["status", "watch", "explain", "history", "support-bundle"]],
  ["Connect:", ["psql", "uri", "password", "pooler", "feed"]],
  ["Configure:", ["config", "reload", "restart", "policy", "tls", "commit-guard", "kubernetes"]],
  ["Switch over and fail over:", ["switchover", "failover", "maintenance", "pause", "resume", "cancel"]],
  ["Add and remove nodes:", ["join", "remove", "reinit", "uninstall"]],
  ["Back up, restore and upgrade:", ["backup", "restore", "open-snapshot", "fetch-wal", "upgrade", "migrate"]],
  ["Recover from quorum loss:", ["force-remove", "lost-commits", "readmit"]],
  ["About Quorate:", ["version", "help", "man", "completion"]],
];
const ORDER = GROUPS.flatMap(([, commands]) => commands);

function helpWidth(): number {
  const { isTty, size } = processTerminal();
  return isTty ? Math.max(MIN_WIDTH, Math.min(MAX_WIDTH, size().columns)) : MAX_WIDTH;
}

class WrappedHelp extends Help {
  override helpWidth = helpWidth();
  override minWidthToWrap = 20;
}

class GroupedHelp extends WrappedHelp {
  override visibleCommands(program: Command): Command[] {
    return super.visibleCommands(program).sort((a, b) => ORDER.indexOf(a.name()) - ORDER.indexOf(b.name()));
  }

  override groupItems<T extends Command | Option>(
    _: T[],
    visible: T[],
    defaultGroup: (item: T) => string,
  ): Map<string, T[]> {
    const heading = (item: T) =>
      item instanceof Command ? GROUPS.find(([, names]) => names.includes(item.name()))?.[0] : undefined;
    return super.groupItems(visible, visible, (item) => heading(item) ?? defaultGroup(item));
  }

  /** Arguments and aliases are in the command's own help. */
  override subcommandTerm(command: Command): string {
    return command.name();
  }
}

/** Its subcommands have the same class. */
export class CommandWithHelp extends Command {
  override createCommand(name?: string): Command {
    return new CommandWithHelp(name);
  }

  override createHelp(): Help {
    return this.parent === null ? new GroupedHelp() : new WrappedHelp();
  }

  override addHelpText(position: AddHelpTextPosition, text: string | ((context: AddHelpTextContext) => string)): this {
    return super.addHelpText(position, (context) =>
      wrapNotes(typeof text === "string" ? text : text(context), helpWidth()),
    );
  }
}
