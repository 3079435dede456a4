-- Nodes and rulesets are numbered from 0. A set of them is a bit mask, so 5 is {0, 2}.
type
  Node: 0..NODES - 1;
  NodeSet: 0..(1 << NODES) - 1;
  RulesetId: 0..RULESETS - 1;
  RulesetSet: 0..(1 << RULESETS) - 1;
  Element: 0..29;
  Set: 0..(1 << 30) - 1;
const ALL: (1 << NODES) - 1;

function Only(e: Element): Set; begin return 1 << e end;
function Has(s: Set; e: Element): boolean; begin return (s >> e) % 2 = 1 end;
function With(s: Set; e: Element): Set; begin return Has(s, e) ? s : s + Only(e) end;
function Without(s: Set; e: Element): Set; begin return Has(s, e) ? s - Only(e) : s end;
function Size(s: Set): 0..30; begin return s = 0 ? 0 : s % 2 + Size(s >> 1) end;
