-- Every policy for three nodes. Each leader needs one of the six monotone conditions on the two other nodes.
var policy: array [Node] of 0..5;

function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean;
var one, other: boolean;
begin
  one := Has(s, (leader + 1) % 3);
  other := Has(s, (leader + 2) % 3);
  switch policy[leader]
    case 0: return false;
    case 1: return one & other;
    case 2: return one;
    case 3: return other;
    case 4: return one | other;
    else return true
  end
end;
