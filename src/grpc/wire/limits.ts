/**
 * Limits for messages from other processes. They are generous: exceeding one indicates a bug or an attack, never a
 * large cluster. The sender truncates free text, so that a long reason cannot invalidate a whole status.
 */
export const WIRE_LIMITS = Object.freeze({
  /** Size of one gRPC message. A ruleset record takes a few hundred bytes, so the longest record list fits. */
  messageBytes: 4 * 1024 * 1024,
  /** Tags and lengths in one message. 4096 records of nine members with two labels each need about 800,000. */
  wireNumbers: 1_000_000,
  /** Brackets and commas in a JSON request. Parsing and validation block the sidecar in proportion to them. */
  jsonValues: 10_000,
  members: 64,
  /** All nodes that were ever force-removed. */
  forceRemoved: 1024,
  labels: 32,
  rulesetRecords: 4096,
  /** Rulesets in effect during a recruitment: the decided one and those proposed after it. */
  obliged: 64,
  ancestors: 65_536,
  /** Random strings: incarnations, nonces and sidecar start ids. */
  tokenChars: 64,
  /** Cluster names, label keys and values, host names, versions. */
  nameChars: 255,
  /** Human-readable text and paths. */
  textChars: 4096,
  /** The canonical text of an initial ruleset, which lists every member with its labels. */
  initialChars: 65_536,
  /** A policy as JSON: 64 parts, each with a few nodes or labels. */
  policyChars: 65_536,
  passwordChars: 1024,
  /** Calls awaiting a response. A node normally has a few peers, each with at most one call of each kind. */
  openCalls: 64,
  /** Settings of one node that are pending a restart (display only). */
  settings: 64,
  /** Parameters, hba lines or ident lines in the cluster-wide settings, and entries in each list of a validation. */
  settingsEntries: 4096,
  /** Versions of the cluster-wide settings in one response. */
  settingsVersions: 1000,
  /** Problems of one node (display only). */
  problems: 32,
  actionRecords: 256,
  /** Risks, or collations, in the takeover assessment of one node. */
  takeoverSubjects: 256,
  /** Status subscriptions from peers. */
  watchers: 64,
  /** Route subscriptions from pooler agents. */
  poolers: 256,
  /** Keeps one host from using all pooler subscriptions. */
  poolersPerAddress: 64,
  /** Concurrent HTTP/2 streams per connection. */
  streamsPerConnection: 64,
});
