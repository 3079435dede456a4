-- Ruleset 0 needs any two copies, and ruleset 1 a copy on all nodes but one.
function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean; begin return Size(s) >= (r = 0 ? 2 : NODES - 1) end;
