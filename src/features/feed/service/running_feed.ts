import { Failure } from "../../../core/failure.js";
import { formatLsn, parseLsn } from "../../../core/wal/lsn.js";
import { connectionErrorMessage } from "../../../platform/errors.js";
import { addressesOf } from "../../../postgres/session/logical_session.js";
import type { Logins } from "../../../postgres/session/login.js";
import type { Change, Feed, FeedOptions, Progress, Transaction } from "../api.js";
import { FeedError } from "../decide/feed_error.js";
import type { Message } from "./pgoutput.js";
import { Source, type SourceOptions } from "./source.js";
import { beginNow, beginWithSnapshot } from "./start.js";

/** PostgreSQL's rule for slot names. */
const SLOT_NAME_PATTERN = /^[a-z0-9_]{1,63}$/;
/** The sidecars drop unknown slots with this prefix. */
const RESERVED_PREFIX = "quorate_";

export class RunningFeed implements Feed {
  readonly #options: SourceOptions;
  readonly #start: NonNullable<FeedOptions["start"]>;
  readonly #after: bigint;
  #source: Source | null = null;

  /**
   * @param logins null: use the role and password in the URI.
   * @throws if an option is invalid.
   */
  constructor(
    { uri, slot, publication, after, signal, onNote, start = "resume" }: FeedOptions,
    logins: Logins | null = null,
  ) {
    if (!SLOT_NAME_PATTERN.test(slot) || slot.startsWith(RESERVED_PREFIX))
      throw new FeedError("refused", `invalid slot name "${slot}"`, {
        hint:
          "set slot (--slot) to at most 63 lower-case letters, digits and underscores, not starting with " +
          `${RESERVED_PREFIX}`,
      });
    this.#start = start;
    this.#after =
      after === undefined
        ? 0n
        : parseOption(() => parseLsn(after), "specify the `lsn` of a transaction from this feed");
    this.#options = {
      slot,
      addresses: parseOption(() => addressesOf(uri)).map((address) => ({ uri: address, logins })),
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
    if (this.#source !== null)
      throw new Failure("RUNNING_FEED_FAILED", "a feed can be iterated only once", { hint: "call feed() again" });
    const options = this.#options;
    const source = new Source(options, this.#after);
    this.#source = source;
    try {
      if (this.#start === "now") await beginNow(source, options);
      if (this.#start === "snapshot") yield* beginWithSnapshot(source, options);
      for (;;) {
        const message = await source.next();
        // Any other message is the unread remainder of the previous transaction.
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
  let previous = "";
  return (text) => {
    if (text !== previous) onNote?.(text);
    previous = text;
  };
}

/** Reports an invalid option as a `refused` error. */
function parseOption<Value>(read: () => Value, hint?: string): Value {
  try {
    return read();
  } catch (error) {
    throw new FeedError("refused", connectionErrorMessage(error), { hint });
  }
}

/** Builds the transaction for a BEGIN message. Its changes are read from the source up to the COMMIT. */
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
    // This happens only if the consumer reads these changes after requesting the next transaction.
    if (message.kind === "begin")
      throw new Error("the changes of a transaction must be read before the next transaction is requested");
    yield message;
  }
}
