import type { FollowRequest, PromoteRequest, RecruitReply, RecruitRequest } from "../../../src/core/messages/nodes.js";
import type { NodeId } from "../../../src/core/ruleset/ruleset.js";
import { serialize } from "./canonical.js";
import type { NodeState } from "./node_state.js";

/**
 * A sent request stays in the network, so it can arrive in any order, repeatedly, or never. A response arrives
 * immediately or is lost. Late responses need no separate case, because redelivering the request produces the same
 * response.
 */
export type Message =
  | { readonly kind: "recruit"; readonly from: NodeId; readonly to: NodeId; readonly request: RecruitRequest }
  | { readonly kind: "promote"; readonly from: NodeId; readonly to: NodeId; readonly request: PromoteRequest }
  | { readonly kind: "follow"; readonly from: NodeId; readonly to: NodeId; readonly request: FollowRequest }
  | {
      readonly kind: "answer";
      readonly from: NodeId;
      readonly to: NodeId;
      readonly request: RecruitRequest;
      readonly answer: RecruitReply;
    };

/** Interns messages: equal messages get the same ID. */
export class MessageTable {
  private readonly known = new Map<string, number>();
  readonly all: Message[] = [];

  numberOf(message: Message): number {
    const text = serialize(message);
    const cached = this.known.get(text);
    if (cached !== undefined) return cached;
    const id = this.all.length;
    this.known.set(text, id);
    this.all.push(message);
    return id;
  }
}

/**
 * Whether a message can no longer have any effect and can be dropped. Promises, `promotionStarted` and the acks that a
 * primary has received only increase, and a coordinator never resumes an abandoned attempt.
 */
export function isObsolete(message: Message, receiver: NodeState, sender: NodeState): boolean {
  const { promise, promotionStarted } = receiver.state.durable;
  switch (message.kind) {
    case "recruit": {
      const { term, attempt } = message.request;
      if (promise.term !== term) return promise.term > term;
      if (promise.attempt?.nonce !== attempt.nonce) return true;
      const { election } = sender.state.volatile;
      const isRecruiting =
        election.stage === "recruiting" && election.attempt.nonce === attempt.nonce && election.term === term;
      return !isRecruiting || election.replies[message.to] !== undefined;
    }
    case "promote": {
      const { term, attempt } = message.request;
      return (
        promise.term > term ||
        promotionStarted >= term ||
        (promise.term === term && promise.attempt?.nonce !== attempt.nonce)
      );
    }
    case "follow":
      return promise.term > message.request.term;
    case "answer":
      return true;
  }
}
