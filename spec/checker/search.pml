/* Spin searches the model that murphi2c has compiled: from each state, it tries every enabled rule. See search.c. */
c_decl {
  extern int next_enabled(const unsigned char *state, int from);
  extern int fire(unsigned char *state, int rule, int is_replay);
}

byte state[STATE_BYTES];
int rule;
bool violated;

active proctype search() {
  do
  :: atomic {
       do
       :: c_code { now.rule = next_enabled(now.state, now.rule); };
          if
          :: rule < 0 -> rule = 0; break
          :: d_step {
               rule >= 0;
               c_code { now.violated = fire(now.state, now.rule, readtrail); };
               assert(!violated);
               rule = 0
             };
             skip;
             break
          :: rule >= 0 -> rule++
          fi
       od;
       skip
     }
  od
}
