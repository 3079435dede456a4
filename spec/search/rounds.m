-- Longer histories in fewer states: each rule runs a sequence of actions without interruption. An election is one step,
-- a node acknowledges whenever it may, and a leader commits as soon as it may. Unless CONCURRENT, Recruit reaches all
-- nodes, which ends the earlier terms. The coordinator still chooses from any subset of the replies.

procedure Advance(t: Term);
begin
  if !Leading(t) then return end;
  if !Established(t) & Durable(t, 1) then Establish(t) end;
  if terms[t].stage = Marked & Established(t) & Durable(t, terms[t].awaited) then LeaveJoint(t) end;
  for i: Index do if Established(t) & i > IndexOf(terms[t].committed) & Durable(t, i) then Commit(t, i) end end
end;

ruleset t: 1..TERMS do
  ruleset r: RulesetId do
    rule "Propose" RULESETS > 1 & MayWrite(t) & (terms[t].stage = Elected | r != terms[t].newest) ==>
      Propose(t, r); Advance(t)
    end
  end;
  rule "Decide" MayWrite(t) ==> Decide(t); Advance(t) end;
  rule "Void" MayWrite(t) ==> Void(t); Advance(t) end;
  rule "Write" MayWrite(t) ==> Write(t); Advance(t) end
end;

ruleset n: Node; t: 1..TERMS; i: 1..RECORDS do
  -- Replace includes Receive.
  rule "Copy" i <= terms[t].length & At(t, i) != nodes[n].wal ==>
    if t >= nodes[n].promise & n != terms[t].leader then Follow(n, t) else Stop(n) end;
    Replace(n, At(t, i));
    Stop(n);
    Advance(t)
  end;
  rule "Truncate" i < terms[t].length & n = terms[t].leader ==> Stop(n); Truncate(n, At(t, i)) end
end;

ruleset t: 1..TERMS; recruited: NodeSet; candidate: Node; voids: 0..(RULESETS > 1 ? 1 : 0) do
  rule "Elect" terms[t].winner = 0 & terms[t - 1].winner != 0 & Has(recruited, candidate) & HasRecordsLeft() ==>
    for n: Node do if Has(recruited, n) | !CONCURRENT then Recruit(n, t, 1) end end;
    Choose(t, 1, recruited, candidate, voids = 1);
    DropUsedReplies(t);
    if terms[t].start > nodes[candidate].wal then Replace(candidate, terms[t].start) end;
    Promote(candidate, t);
    Write(t);
    Advance(t)
  end
end;
