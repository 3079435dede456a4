-- Quorate's consensus protocol (design/protocol.md), in Murphi. Each procedure under "Actions" is one atomic
-- step, and each `assume` is a rule without which the step cannot happen.
--
-- The durability policy is a parameter: Satisfies(r, leader, s) is true if, under ruleset r, copies on the nodes s make
-- a commit of that leader durable. It must be monotone in s. It is always false for a node that may not lead.

type
  Term: 0..TERMS;           -- 0 is none
  Attempt: 0..ATTEMPTS;     -- a coordinator that restarts makes a new one; 0 is none
  Index: 0..RECORDS;
  -- The term and index of a WAL's last record, as one number that compares by term first. It determines the whole WAL,
  -- because a timeline has one writer. 0 is the empty WAL.
  Position: 0..(TERMS + 1) * (RECORDS + 1) - 1;
  -- `Decided` and `Voided` are the markers. Each names the only ruleset that remains in effect.
  Kind: enum { Data, Proposed, Decided, Voided };
  Stage: enum { Elected, Repeating, Stable, Changing, Marked };
  -- A node that starts from a copy of its disk is `Relocating`, then has a `Conditional` vote, and then is `Current`.
  Instance: enum { Current, Relocating, Conditional };

var
  nodes: array [Node] of record
    promise: Term;          -- on disk
    attempt: Attempt;       -- on disk: the attempt that has the promise
    promoted: Term;         -- on disk: the last term in which the node was promoted
    discarded: Term;        -- on disk: the node may have discarded a marker that it wrote up to this term
    wal: Position;          -- on disk: the flushed WAL
    active: Term;           -- in memory: the term in which the node leads or streams
    wiped: boolean;
    instance: Instance;     -- on disk
    former: Term;           -- the term in which the server in the node's former location may still stream
  end;

  terms: array [Term] of record
    -- Messages. One that was sent can arrive at any later time, repeatedly, or never. Of a node's replies in one term,
    -- only one is kept: a reply that the coordinator ignores has the effect of Stop.
    replies: array [Node] of record attempt: Attempt; wal: Position; discarded: Term; instance: Instance end;
    acks: array [Node] of Index;
    -- The result of the election, which Promote and Follow carry.
    winner: Attempt;
    leader: Node;
    start: Position;
    -- The timeline, which continues the WAL at `start`.
    records: array [Index] of record kind: Kind; rules: RulesetId end;
    length: Index;
    -- The leader's memory.
    enforced: RulesetSet;   -- a commit needs a quorum under each of these
    newest: RulesetId;
    stage: Stage;
    awaited: Index;         -- the proposal or marker that the stage waits for
    -- What has happened, for the invariants.
    winners: 0..2;          -- 2 is any greater number too
    promotions: 0..2;
    committed: Position;    -- clients may have seen the WAL up to here
  end;

---- WAL ----

function At(t: Term; i: Index): Position; begin return i = 0 ? terms[t].start : t * (RECORDS + 1) + i end;
function TermOf(p: Position): Term; begin return p / (RECORDS + 1) end;
function IndexOf(p: Position): Index; begin return p % (RECORDS + 1) end;
function Last(t: Term): Position; begin return At(t, terms[t].length) end;
function Previous(p: Position): Position; begin return At(TermOf(p), IndexOf(p) - 1) end;
function KindAt(p: Position): Kind; begin return terms[TermOf(p)].records[IndexOf(p)].kind end;
function RulesetAt(p: Position): RulesetId; begin return terms[TermOf(p)].records[IndexOf(p)].rules end;
function Written(p: Position): boolean; begin return IndexOf(p) > 0 & IndexOf(p) <= terms[TermOf(p)].length end;

function Contains(wal, p: Position): boolean;
begin
  if TermOf(wal) > TermOf(p) then return Contains(terms[TermOf(wal)].start, p) end;
  return TermOf(wal) = TermOf(p) & wal >= p
end;

function LastRulesetRecord(wal: Position): Position;
begin return KindAt(wal) != Data ? wal : LastRulesetRecord(Previous(wal)) end;

function LastMarker(wal: Position): Position;
begin return (KindAt(wal) = Decided | KindAt(wal) = Voided) ? wal : LastMarker(Previous(wal)) end;

-- The last decided ruleset and all later proposals (H1, H2).
function InEffect(wal: Position): RulesetSet;
var p: Position;
begin
  p := LastRulesetRecord(wal);
  if KindAt(p) != Proposed then return Only(RulesetAt(p)) end;
  return With(InEffect(Previous(p)), RulesetAt(p))
end;

---- Quorums ----

-- A witness is a member that is never eligible.
function Eligible(r: RulesetId; n: Node): boolean; begin return Satisfies(r, n, ALL) end;

function HasAnyQuorum(r: RulesetId; s: NodeSet): boolean;
begin return exists n: Node do Has(s, n) & Satisfies(r, n, s) end end;

-- An ineligible leader needs another node's quorum, and its own copy does not count (H5).
function Quorum(rs: RulesetSet; leader: Node; s: NodeSet): boolean;
begin
  return Has(s, leader) & forall r: RulesetId do
    Has(rs, r) -> (Eligible(r, leader) ? Satisfies(r, leader, s) : HasAnyQuorum(r, Without(s, leader)))
  end
end;

function Revokes(rs: RulesetSet; s: NodeSet): boolean;
begin return forall r: RulesetId do Has(rs, r) -> !HasAnyQuorum(r, ALL - s) end end;

function IsMember(r: RulesetId; n: Node): boolean;
begin return exists l: Node do exists s: NodeSet do Satisfies(r, l, With(s, n)) != Satisfies(r, l, s) end end end;

-- Whether the nodes s include, of every quorum, a node that is not a copy, or else all members.
function Covers(rs: RulesetSet; s, copies: NodeSet): boolean;
begin
  return forall r: RulesetId do
    Has(rs, r) -> (Revokes(Only(r), s - copies) | forall n: Node do Has(s, n) | !IsMember(r, n) end)
  end
end;

function Acknowledged(t: Term; i: Index): NodeSet;
var s: NodeSet;
begin
  s := 0;
  for n: Node do if terms[t].acks[n] >= i then s := With(s, n) end end;
  return s
end;

function Durable(t: Term; i: Index): boolean;
begin return Quorum(terms[t].enforced, terms[t].leader, Acknowledged(t, i)) end;

function Leading(t: Term): boolean; begin return t != 0 & nodes[terms[t].leader].active = t end;
function IsPrimary(n: Node): boolean; begin return nodes[n].active != 0 & terms[nodes[n].active].leader = n end;
function Established(t: Term): boolean; begin return terms[t].committed != 0 end;

-- Whether the replies show that no open proposal of another ruleset was, or will be, decided by its writer.
function ProvesVoid(t: Term; recruited: NodeSet; wal: Position): boolean;
var p: Position; writer: Node;
begin
  p := LastRulesetRecord(wal);
  if KindAt(p) != Proposed then return true end;
  writer := terms[TermOf(p)].leader;
  if RulesetAt(p) != RulesetAt(LastMarker(p)) then
    if !Has(recruited, writer) | !Contains(terms[t].replies[writer].wal, p) then return false end;
    if LastMarker(terms[t].replies[writer].wal) > p then return false end;
    if terms[t].replies[writer].discarded >= TermOf(p) then return false end; -- H15
  end;
  return ProvesVoid(t, recruited, Previous(p))
end;

---- Effects that several actions share ----

-- A node acknowledges only flushed records of the term in which it is active.
procedure Flush(n: Node; p: Position);
begin
  nodes[n].wal := p;
  if TermOf(p) = nodes[n].active then terms[TermOf(p)].acks[n] := IndexOf(p) end
end;

procedure Append(t: Term; kind: Kind; r: RulesetId);
begin
  assume "only a running primary writes" Leading(t);
  terms[t].length := terms[t].length + 1;
  terms[t].records[terms[t].length].kind := kind;
  terms[t].records[terms[t].length].rules := r;
  Flush(terms[t].leader, Last(t))
end;

---- Actions: faults ----

-- A crash, fencing, or the end of streaming. The disk survives, and a leader's memory does not.
procedure Stop(n: Node);
var t: Term;
begin
  t := nodes[n].active;
  if IsPrimary(n) then
    clear terms[t].acks; clear terms[t].stage; clear terms[t].awaited;
    for m: Node do if nodes[m].former = t then nodes[m].former := 0 end end
  end;
  nodes[n].active := 0
end;

procedure Wipe(n: Node);
begin
  Stop(n);
  clear nodes[n];
  nodes[n].wiped := true
end;

---- Actions: copied nodes ----

-- Whether the leader of term t has that promise, and its commits both on its disk and in its later replies.
function LeaderRetains(t: Term): boolean;
var n: Node;
begin
  n := terms[t].leader;
  if !Established(t) then return nodes[n].promise >= t end;
  return nodes[n].promise >= t & Contains(nodes[n].wal, terms[t].committed) & forall u: Term do
    (u > t & terms[u].replies[n].attempt != 0) -> Contains(terms[u].replies[n].wal, terms[t].committed)
  end
end;

-- The node's sidecar ends for good, and another one starts from a disk with any earlier WAL and promise.
procedure Move(n: Node; p: Position; promise: Term);
begin
  assume "a copy has an earlier state" Contains(nodes[n].wal, p) & promise <= nodes[n].promise;
  Stop(n);
  if nodes[n].instance != Relocating & Leading(nodes[n].promise) then nodes[n].former := nodes[n].promise end;
  if promise < nodes[n].promise then nodes[n].attempt := 0 end;
  if promise < nodes[n].promoted then nodes[n].promoted := 0 end;
  nodes[n].promise := promise; nodes[n].wal := p; nodes[n].instance := Relocating;
  for t: Term do clear terms[t].replies[n] end;
  -- No protocol can find a commit or an election of which no member has a trace.
  assume "the copies have what their originals did as leaders, or only one node is a copy"
    forall t: Term do terms[t].winner != 0 -> LeaderRetains(t) end | forall m: Node do m = n | nodes[m].instance = Current end
end;

-- The former server keeps its slot until the leader replaces it, which may be long after Confirm.
procedure FormerAck(n: Node; i: Index);
begin
  assume "the former server streams" Leading(nodes[n].former) & i <= terms[nodes[n].former].length;
  terms[nodes[n].former].acks[n] := i
end;

-- The confirming members have recorded the relocation. They need not have read their positions.
procedure Confirm(n: Node; confirming: NodeSet);
var copies: NodeSet; newest: Position; highest: Term;
begin
  assume "the node is relocating, and confirms that itself" nodes[n].instance = Relocating & Has(confirming, n);
  copies := 0; newest := 0; highest := 0;
  for m: Node do
    if Has(confirming, m) then
      assume "a wiped node confirms nothing" !nodes[m].wiped;
      if nodes[m].instance = Relocating then copies := With(copies, m) end;
      if nodes[m].wal > newest then newest := nodes[m].wal end;
      if nodes[m].promise > highest then highest := nodes[m].promise end
    end
  end;
  assume "every election of the original has a confirming member" Covers(InEffect(newest), confirming, copies);
  if highest > nodes[n].promise then nodes[n].promise := highest; nodes[n].attempt := 0 end;
  if RULESETS > 1 then nodes[n].discarded := nodes[n].promise end; -- H15
  nodes[n].instance := Conditional
end;

procedure CatchUp(n: Node);
begin
  assume "the copy follows an established leader"
    nodes[n].instance = Conditional & Leading(nodes[n].active) & Established(nodes[n].active);
  assume "the copy has all WAL of its leader" nodes[n].wal = Last(nodes[n].active);
  nodes[n].instance := Current
end;

---- Actions: elections ----

procedure Bootstrap(n: Node);
begin
  clear nodes; clear terms;
  nodes[n].promise := 1; nodes[n].attempt := 1; nodes[n].promoted := 1; nodes[n].active := 1;
  terms[1].winner := 1; terms[1].winners := 1; terms[1].promotions := 1; terms[1].leader := n;
  terms[1].enforced := Only(0); terms[1].stage := Stable;
  Append(1, Decided, 0)
end;

-- Node n promises term t to attempt a, stops, and only then reports its position (H10).
procedure Recruit(n: Node; t: Term; a: Attempt);
begin
  assume "a promise never decreases" t >= nodes[n].promise;
  assume "a term is promised to one attempt (H4)" t = nodes[n].promise -> a = nodes[n].attempt;
  assume "a wiped node has no vote (H8)" !nodes[n].wiped;
  assume "a relocating node has no vote" nodes[n].instance != Relocating;
  nodes[n].promise := t; nodes[n].attempt := a;
  Stop(n);
  terms[t].replies[n].attempt := a;
  terms[t].replies[n].discarded := nodes[n].discarded;
  terms[t].replies[n].instance := nodes[n].instance;
  terms[t].replies[n].wal := nodes[n].wal
end;

-- The coordinator of attempt a chooses a candidate from any subset of its replies.
procedure Choose(t: Term; a: Attempt; recruited: NodeSet; candidate: Node; voids: boolean);
var newest, source: Position; copies: NodeSet;
begin
  assume "an attempt chooses once" terms[t].winner != a;
  newest := 0; copies := 0;
  for n: Node do
    if Has(recruited, n) then
      assume "each recruited node has replied to this attempt" terms[t].replies[n].attempt = a;
      if terms[t].replies[n].instance = Conditional then copies := With(copies, n) end;
      if terms[t].replies[n].wal > newest then newest := terms[t].replies[n].wal end
    end
  end;
  assume "a recruited node has data" newest != 0;
  assume "the term is above every recruited timeline" t > TermOf(newest);
  source := newest; -- of the rulesets (H6)
  if voids then
    assume "only its writer proves a proposal void" ProvesVoid(t, recruited, source);
    source := LastMarker(source)
  end;
  terms[t].enforced := InEffect(source);
  terms[t].newest := RulesetAt(LastRulesetRecord(source));
  assume "the candidate is eligible" Eligible(terms[t].newest, candidate);
  assume "revocation" Revokes(terms[t].enforced, recruited);
  assume "a copy stands for no quorum, unless all members have replied"
    copies = 0 | Covers(terms[t].enforced, recruited, copies);
  assume "candidacy" Quorum(terms[t].enforced, candidate, recruited);
  terms[t].winner := a; terms[t].leader := candidate; terms[t].start := newest;
  terms[t].winners := terms[t].winners = 0 ? 1 : 2
end;

procedure Promote(n: Node; t: Term);
begin
  assume "the node was chosen" terms[t].winner != 0 & terms[t].leader = n;
  assume "the candidate still has this promise" nodes[n].promise = t & nodes[n].attempt = terms[t].winner;
  assume "a node is promoted once per term" t > nodes[n].promoted;
  assume "the candidate is at exactly the newest position (H14)" nodes[n].wal = terms[t].start;
  terms[t].start := nodes[n].wal; -- PostgreSQL branches where its WAL ends
  terms[t].promotions := terms[t].promotions = 0 ? 1 : 2;
  assume "a relocating node does not lead" nodes[n].instance != Relocating;
  nodes[n].promoted := t; nodes[n].active := t; nodes[n].instance := Current
end;

-- Following implies promising (H3).
procedure Follow(n: Node; t: Term);
begin
  assume "the term has another node as leader" terms[t].winner != 0 & terms[t].leader != n;
  assume "a node follows no leader below its promise" t >= nodes[n].promise;
  assume "a wiped node is no member (H8)" !nodes[n].wiped;
  assume "a relocating node does not follow" nodes[n].instance != Relocating;
  if nodes[n].former = t then nodes[n].former := 0 end; -- the copy's slot replaces that of the former server (H11)
  if t > nodes[n].promise then nodes[n].promise := t; nodes[n].attempt := terms[t].winner end;
  Stop(n);
  nodes[n].active := t;
  Flush(n, nodes[n].wal)
end;

---- Actions: replication and commits ----

-- Any record that is not about rulesets: a client's commit, or the record that ends recovery.
procedure Write(t: Term); begin Append(t, Data, 0) end;

-- From the leader, from a relay or in a catch-up. The source is irrelevant to safety.
procedure Receive(n: Node; p: Position);
begin
  assume "a standby receives existing WAL" !IsPrimary(n) & Written(p);
  assume "streaming only appends" Contains(p, nodes[n].wal);
  Flush(n, p)
end;

procedure Establish(t: Term);
begin
  assume "a leader is established once" Leading(t) & !Established(t);
  assume "a quorum has a record of this term" Durable(t, 1);
  terms[t].committed := At(t, 1)
end;

procedure Commit(t: Term; i: Index);
begin
  assume "only an established leader commits" Leading(t) & Established(t);
  assume "a quorum has the commit" Durable(t, i);
  if At(t, i) > terms[t].committed then terms[t].committed := At(t, i) end
end;

---- Actions: ruleset changes ----

procedure Propose(t: Term; r: RulesetId);
begin
  assume "a leader repeats the newest ruleset, then makes one change at a time"
    (terms[t].stage = Elected & r = terms[t].newest) | (terms[t].stage = Stable & Established(t));
  terms[t].enforced := With(terms[t].enforced, r);
  Append(t, Proposed, r);
  terms[t].newest := r; terms[t].awaited := terms[t].length;
  terms[t].stage := terms[t].stage = Elected ? Repeating : Changing
end;

procedure Decide(t: Term);
begin
  assume "a proposal is open" Established(t) & (terms[t].stage = Repeating | terms[t].stage = Changing);
  assume "what the election proved void is voided first" InEffect(Last(t)) = terms[t].enforced;
  assume "a joint quorum has the proposal" Durable(t, terms[t].awaited);
  Append(t, Decided, terms[t].newest);
  terms[t].stage := Marked; terms[t].awaited := terms[t].length
end;

procedure LeaveJoint(t: Term);
begin
  assume "the marker is written" terms[t].stage = Marked;
  assume "a joint quorum has the marker" Durable(t, terms[t].awaited);
  terms[t].enforced := Only(terms[t].newest);
  terms[t].stage := Stable; terms[t].awaited := 0
end;

procedure Void(t: Term);
var old: RulesetId;
begin
  assume "only an established leader voids" Established(t);
  old := RulesetAt(LastMarker(Last(t)));
  assume "a leader voids its own change, or what the election proved void"
    terms[t].stage = Changing | (terms[t].stage = Repeating & terms[t].enforced = Only(old));
  Append(t, Voided, old);
  terms[t].enforced := Only(old); terms[t].newest := old;
  if terms[t].stage = Changing then terms[t].stage := Stable; terms[t].awaited := 0 end
end;

---- Actions: discarding a diverged tail ----

procedure Truncate(n: Node; p: Position);
begin
  assume "a stopped former primary truncates its own timeline"
    nodes[n].active = 0 & Written(p) & terms[TermOf(p)].leader = n & TermOf(p) = TermOf(nodes[n].wal) & nodes[n].wal > p;
  assume "an elected leader has left the tail out"
    exists t: Term do terms[t].promotions > 0 & TermOf(terms[t].start) = TermOf(p) & terms[t].start <= p end;
  assume "a copy truncates nothing" nodes[n].instance = Current;
  assume "the tail has no ruleset record" LastRulesetRecord(nodes[n].wal) <= p;
  nodes[n].wal := p
end;

-- A clone, a rewind, or a witness's new copy. Until this step, the node votes with its old position or not at all.
procedure Replace(n: Node; p: Position);
begin
  assume "a standby copies existing WAL" !IsPrimary(n) & Written(p);
  assume "the copy is beyond the old position, or has all WAL of the node's leader (H7)"
    p > nodes[n].wal | (TermOf(p) = nodes[n].active & p = Last(TermOf(p)));
  if nodes[n].wal != 0 & !Contains(p, LastMarker(nodes[n].wal)) then nodes[n].discarded := nodes[n].promoted end;
  Flush(n, p)
end;

---- Invariants ----

-- Preservation: what a leader has committed is in the history of every later established leader.
invariant "I1" forall t: Term do Established(t) -> forall u: Term do
  (u > t & Established(u)) -> Contains(terms[u].start, terms[t].committed)
end end;

-- Single history: of any two committed WALs, one is a prefix of the other.
invariant "I2" forall t: Term do Established(t) -> forall u: Term do
  Contains(terms[u].committed, terms[t].committed) | Contains(terms[t].committed, terms[u].committed)
end end;

-- One leader per term, and no timeline is created twice.
invariant "I3" forall t: Term do terms[t].winners <= 1 & terms[t].promotions <= 1 end;

-- No stale quorum: once a candidate is chosen, no earlier term commits what its position lacks.
invariant "I4" forall t: Term do Established(t) -> forall u: Term do
  (u > t & terms[u].winner != 0) -> Contains(terms[u].start, terms[t].committed)
end end;

-- Joint consensus: before its marker, a proposal had a quorum under every ruleset that the WAL had in effect.
invariant "I7" forall t: Term do terms[t].stage = Marked -> exists i: Index do
  i < terms[t].awaited & terms[t].records[i].kind = Proposed
  & forall j: Index do j > i -> terms[t].records[j].kind != Proposed end
  & Quorum(InEffect(At(t, terms[t].awaited - 1)), terms[t].leader, Acknowledged(t, i))
end end;
