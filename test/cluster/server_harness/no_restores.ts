import type { Restores } from "../../../src/postgres/local_options.js";

const nothing = async () => undefined;

function unexpected(): never {
  throw new Error("this test must not commit a restore");
}

/** For an adapter that has neither a restored copy nor previous data. */
export const NO_RESTORES: Restores = {
  promote: unexpected,
  swap: unexpected,
  cancel: nothing,
  close: nothing,
  sources: { localCopies: async () => [] },
  previous: { check: nothing, stopArchiving: nothing },
};
