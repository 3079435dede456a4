-- Node r is the only member of ruleset r, so a change hands the cluster over to a disjoint set of nodes.
function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean; begin return leader = r end;
