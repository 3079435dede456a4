/**
 * The bounds a message from another process must keep. They are wide: a message beyond them is a bug or
 * an attack, never a large cluster. Free text is cut to its bound by the sender, so that a long reason
 * cannot make a whole status unreadable.
 */
export const EDGE_LIMITS = Object.freeze({
  /** One gRPC message. A ruleset record takes some hundred bytes, so the longest record list fits. */
  messageBytes: 4 * 1024 * 1024,
  /** Tags and lengths of one message. 4096 records of nine members with two labels each need some 800,000. */
  wireNumbers: 1_000_000,
  members: 64,
  /** All nodes that were ever given up. */
  givenUp: 1024,
  labels: 32,
  rulesetRecords: 4096,
  /** Rulesets of one recruitment: the decided one and those proposed after it. */
  obliged: 64,
  ancestors: 65_536,
  /** Random strings: incarnations, nonces, starts of sidecars. */
  tokenChars: 64,
  /** Cluster names, label keys and values, host names, versions. */
  nameChars: 255,
  /** Sentences for people, paths. */
  textChars: 4096,
  /** The canonical text of an initial ruleset: every member with its labels. */
  initialChars: 65_536,
  /** A policy as JSON: 64 parts, each with some nodes or labels. */
  policyChars: 65_536,
  passwordChars: 1024,
  /** Calls that are not answered yet. A node has at most a few peers with one call of each kind. */
  openCalls: 64,
  /** Settings of one node that wait for a restart: a list for people. */
  settings: 64,
  /** Troubles of one node: a list for people. */
  troubles: 32,
  /** Streams to peers that watch this node. */
  watchers: 64,
  /** Agents of poolers that listen to this node. */
  poolers: 256,
  /** So that one host cannot take all of them. */
  poolersPerAddress: 64,
  /** HTTP/2 streams that one connection may hold open. */
  streamsPerConnection: 64,
});
