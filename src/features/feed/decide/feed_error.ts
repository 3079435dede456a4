import type { FeedFailure } from "../api.js";

export class FeedError extends Error implements FeedFailure {
  override readonly name = "FeedError";
  readonly code: FeedFailure["code"];

  constructor(code: FeedFailure["code"], message: string) {
    super(message);
    this.code = code;
  }
}
