-- One copy outside the leader's zone. The zones are {0, 1}, {2, 3} and so on.
function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean;
begin return exists n: Node do Has(s, n) & n / 2 != leader / 2 end end;
