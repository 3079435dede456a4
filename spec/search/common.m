-- What both searches share.

function HasRecordsLeft(): boolean;
var total: Index;
begin
  total := 0;
  for u: Term do total := total + terms[u].length end;
  return total < RECORDS
end;

function MayWrite(t: Term): boolean; begin return Leading(t) & HasRecordsLeft() end;

-- Node 0 is the established leader of term 1, and all nodes have the first ruleset.
procedure Initialize();
begin
  assume Eligible(0, 0);
  Bootstrap(0);
  for n: Node do if n != 0 then Follow(n, 1); Receive(n, At(1, 1)); Stop(n) end end;
  Establish(1)
end;

-- Replies that no step can read any more would only multiply the states.
procedure DropUsedReplies(t: Term);
begin
  for n: Node do if terms[t].replies[n].attempt = terms[t].winner then clear terms[t].replies[n] end end
end;
