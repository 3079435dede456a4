import { formatLsn, parseLsn } from "../core/log/lsn.js";
import { messageOf } from "../platform/errors.js";
import type { Change, Feed, FeedOptions, Progress, Transaction } from "./api.js";
import { FeedError } from "./feed_error.js";
import type { Logins } from "./login.js";
import type { Message } from "./pgoutput.js";
import { addressesOf } from "./sessions.js";
import { Source, type SourceOptions } from "./source.js";
import { beginNow, beginWithCopy } from "./start.js";

/** Names of slots, by the rules of Postgres. */
const SLOT = /^[a-z0-9_]{1,63}$/;
/** The sidecars drop slots with this prefix that they do not know. */
const RESERVED = "quorate_";

export class RunningFeed implements Feed {
  readonly #options: SourceOptions;
  readonly #start: NonNullable<FeedOptions["start"]>;
  readonly #after: bigint;
  #source: Source | null = null;

  /**
   * @param logins null: the role and the password of the address.
   * @throws if an option makes no sense.
   */
  constructor(
    { uri, slot, publication, after, signal, onNote, start = "resume" }: FeedOptions,
    logins: Logins | null = null,
  ) {
    if (!SLOT.test(slot) || slot.startsWith(RESERVED))
      throw new FeedError(
        "refused",
        `${slot} is no name for a slot; next: name one (slot, --slot) of up to 63 lower-case letters, digits and _, that does not begin with ${RESERVED}`,
      );
    this.#start = start;
    this.#after =
      after === undefined ? 0n : given(() => parseLsn(after), "name the `lsn` of a transaction of this feed");
    this.#options = {
      slot,
      addresses: given(() => addressesOf(uri)).map((address) => ({ uri: address, logins })),
      publications: typeof publication === "string" ? [publication] : publication,
      signal: signal ?? new AbortController().signal,
      note: withoutRepeats(onNote),
    };
  }

  ack(lsn: string): void {
    this.#source?.ack(parseLsn(lsn));
  }

  async progress(): Promise<Progress | null> {
    return (await this.#source?.progress()) ?? null;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Transaction, void, undefined> {
    if (this.#source !== null) throw new Error("a feed can be read once; call feed() again");
    const options = this.#options;
    const source = new Source(options, this.#after);
    this.#source = source;
    try {
      if (this.#start === "now") await beginNow(source, options);
      if (this.#start === "snapshot") yield* beginWithCopy(source, options);
      for (;;) {
        const message = await source.next();
        // Else it is the rest of a transaction that was not read to its end.
        if (message.kind === "begin") yield transactionOf(source, message);
      }
    } catch (error) {
      if (!options.signal.aborted) throw error;
    } finally {
      await source.end();
    }
  }
}

function withoutRepeats(onNote: FeedOptions["onNote"]): (text: string) => void {
  let told = "";
  return (text) => {
    if (text !== told) onNote?.(text);
    told = text;
  };
}

/** What the caller wrote wrongly, as the feed tells of all that has to be put right. */
function given<Value>(read: () => Value, next?: string): Value {
  try {
    return read();
  } catch (error) {
    throw new FeedError("refused", `${messageOf(error)}${next === undefined ? "" : `; next: ${next}`}`);
  }
}

/** The transaction that begins with this message. The messages that follow are its changes, and the commit. */
function transactionOf(source: Source, begin: Extract<Message, { kind: "begin" }>): Transaction {
  return {
    lsn: formatLsn(begin.lsn),
    snapshot: false,
    committedAt: begin.committedAt,
    changes: changesUntilCommit(source),
    ack: () => source.ack(begin.lsn),
  };
}

async function* changesUntilCommit(source: Source): AsyncGenerator<Change, void, undefined> {
  for (;;) {
    const message = await source.next();
    if (message.kind === "commit") return;
    // Another transaction begins only if this one was left behind, and is read after the next.
    if (message.kind === "begin") throw new Error("read the changes of a transaction before you ask for the next one");
    yield message;
  }
}
