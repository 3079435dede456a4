function Satisfies(r: RulesetId; leader: Node; s: NodeSet): boolean; begin return 2 * Size(s) > NODES end;
