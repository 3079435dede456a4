-- One initial state for each policy of policies/every.m.
ruleset needs0: 0..5; needs1: 0..5; needs2: 0..5 do
  startstate "Initialize" begin
    policy[0] := needs0; policy[1] := needs1; policy[2] := needs2;
    Initialize()
  end
end;
