-- A majority of three members. Ruleset 0 has {0, 1, 2}, ruleset 1 has {1, 2, 3}, and so on.
function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean;
begin return Has(7 << r, leader) & Size((s >> r) % 8) >= 2 end;
