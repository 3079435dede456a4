-- Every interleaving of single actions.

ruleset n: Node do
  rule "Stop" nodes[n].active != 0 ==> Stop(n) end;
  rule "Wipe" WIPES ==> Wipe(n) end;
  ruleset t: 1..TERMS do
    ruleset a: 1..ATTEMPTS do
      rule "Recruit" t > 1 ==> Recruit(n, t, a); DropUsedReplies(t) end;
      ruleset recruited: NodeSet; voids: 0..(RULESETS > 1 ? 1 : 0) do
        rule "Choose" terms[t].replies[n].attempt = a ==> Choose(t, a, recruited, n, voids = 1); DropUsedReplies(t) end
      end
    end;
    rule "Promote" begin Promote(n, t) end;
    rule "Follow" begin Follow(n, t) end;
    ruleset i: 1..RECORDS do
      rule "Receive" i <= terms[t].length ==> Receive(n, At(t, i)) end;
      rule "Replace" i <= terms[t].length ==> Replace(n, At(t, i)) end;
      rule "Truncate" i < terms[t].length ==> Truncate(n, At(t, i)) end
    end
  end
end;

ruleset t: 1..TERMS do
  rule "Write" MayWrite(t) ==> Write(t) end;
  rule "Establish" begin Establish(t) end;
  ruleset i: 1..RECORDS do rule "Commit" i <= terms[t].length ==> Commit(t, i) end end;
  ruleset r: RulesetId do rule "Propose" RULESETS > 1 & MayWrite(t) ==> Propose(t, r) end end;
  rule "Decide" MayWrite(t) ==> Decide(t) end;
  rule "Void" MayWrite(t) ==> Void(t) end;
  rule "LeaveJoint" begin LeaveJoint(t) end
end;
