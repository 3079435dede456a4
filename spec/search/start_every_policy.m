-- One initial state for each policy of policies/every.m, or for each pair of policies.
ruleset old0: 0..5; old1: 0..5; old2: 0..5 do
  ruleset new0: 0..5 * (RULESETS - 1); new1: 0..5 * (RULESETS - 1); new2: 0..5 * (RULESETS - 1) do
    startstate "Initialize" begin
      policy[RULESETS - 1][0] := new0; policy[RULESETS - 1][1] := new1; policy[RULESETS - 1][2] := new2;
      policy[0][0] := old0; policy[0][1] := old1; policy[0][2] := old2;
      Initialize()
    end
  end
end;
