/** Maps each request and response between sidecars to its RPC. */
export const CALL_OF = {
  send_recruit: "recruit",
  answer_recruit: "recruit",
  send_promote: "promote",
  answer_promote: "promote",
  send_catch_up: "catch_up",
  answer_catch_up: "catch_up",
  send_follow: "follow",
  answer_follow: "follow",
} as const;

export type CallKind = (typeof CALL_OF)[keyof typeof CALL_OF];
