-- Flexible Paxos: two copies are durable, so an election needs all nodes but one.
function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean; begin return Size(s) >= 2 end;
