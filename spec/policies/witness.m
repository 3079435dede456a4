-- A majority, in which the last node is a witness: it votes and acknowledges, and never leads.
function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean;
begin return leader != NODES - 1 & 2 * Size(s) > NODES end;
