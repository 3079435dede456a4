-- Any number of nodes start from copies of their disks, repeatedly.

ruleset n: Node do
  ruleset t: 1..TERMS do
    ruleset i: 1..RECORDS; promise: 1..TERMS do
      rule "Move" i <= terms[t].length & promise >= t ==> Move(n, At(t, i), promise) end
    end;
    rule "CatchUp" nodes[n].instance = Conditional ==> Follow(n, t); CatchUp(n); Stop(n) end
  end;
  ruleset confirming: NodeSet do rule "Confirm" nodes[n].instance = Relocating ==> Confirm(n, confirming) end end;
  ruleset i: 1..RECORDS do
    rule "FormerAck" nodes[n].former != 0 ==>
      FormerAck(n, i);
      if Established(nodes[n].former) & Durable(nodes[n].former, i) then Commit(nodes[n].former, i) end
    end
  end
end;
