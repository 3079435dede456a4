-- The contents of the sidecars' messages, which must be what the model has computed.

procedure SentReply(n: Node; t: Term; p: Position);
begin assume "a reply has the node's position" terms[t].replies[n].wal = p end;

procedure SentPromote(t: Term; start: Position; enforced: RulesetSet; newest: RulesetId);
begin
  assume "Promote has the newest position" terms[t].start = start;
  assume "Promote has the rulesets in effect" terms[t].enforced = enforced & terms[t].newest = newest
end;
