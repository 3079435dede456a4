-- The policies of a recorded run, which begins with their minimal quorums.
var
  quorums: array [RulesetId] of array [Node] of array [NodeSet] of boolean;

procedure AddQuorum(r: RulesetId; leader: Node; s: NodeSet);
begin
  if quorums[r][leader][s] then return end;
  quorums[r][leader][s] := true;
  for n: Node do AddQuorum(r, leader, With(s, n)) end
end;

function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean; begin return quorums[r][leader][s] end;
