/*
 * Presents a compiled Murphi model to search.pml. model.c has the output of murphi2c, followed by the lists VARIABLES
 * and INVARIANTS, and by list_rules. A state is one byte that is 0 before the start, and then the variables.
 */
struct rule {
  const char *format;
  int (*guard)(const int *arguments);
  void (*run)(const int *arguments);
  int arguments[6];
};
static void add_rule(int is_start, struct rule rule);

#include "model.c"

#define SIZE(variable) +sizeof variable
#define LOAD(variable) memcpy(&variable, state, sizeof variable), state += sizeof variable;
#define STORE(variable) memcpy(state, &variable, sizeof variable), state += sizeof variable;
_Static_assert(1 VARIABLES(SIZE) <= STATE_BYTES, "the bounds need a larger STATE_BYTES");

/* Indexed by the first byte of the state. */
static struct rule *rules[2];
static int counts[2];
static void *refusal[5];

static void add_rule(int is_start, struct rule rule) {
  int list = !is_start;
  rules[list] = realloc(rules[list], (counts[list] + 1) * sizeof rule);
  assert(rules[list] != NULL);
  rules[list][counts[list]++] = rule;
}

static void refuse(const char *rule) { __builtin_longjmp(refusal, 1); }

__attribute__((constructor)) static void initialize(void) {
  failed_assumption = refuse;
  list_rules();
}

static void load(const unsigned char *state) {
  state++;
  VARIABLES(LOAD)
}

__attribute__((noinline)) static int completes(const struct rule *rule) {
  if (__builtin_setjmp(refusal)) return 0;
  rule->run(rule->arguments);
  return 1;
}

int next_enabled(const unsigned char *state, int from) {
  load(state);
  for (int i = from; i < counts[*state]; i++) {
    const struct rule *rule = &rules[*state][i];
    if (!rule->guard(rule->arguments)) continue;
    if (completes(rule)) return i;
    load(state);
  }
  return -1;
}

/* Returns 0, and leaves the state unchanged, if the rule is not enabled. */
static int apply(unsigned char *state, const struct rule *rule) {
  load(state);
  if (!rule->guard(rule->arguments) || !completes(rule)) return 0;
  *state++ = 1;
  VARIABLES(STORE)
  return 1;
}

#define AND_HOLDS(name, property) &&property()
static int is_violated(void) { return !(1 INVARIANTS(AND_HOLDS)); }

/* The steps of the trail that Spin is replaying. */
static const struct rule *trail[1 << 20];
static int steps;

static int trail_violates(void) {
  unsigned char state[STATE_BYTES] = {0};
  for (int i = 0; i < steps; i++)
    if (trail[i] != NULL && !apply(state, trail[i])) return 0;
  return is_violated();
}

/* Omits the steps that the violation does not need, of which a depth-first search takes many. */
static void print_trail(void) {
  for (int i = steps - 1; i > 0; i--) {
    const struct rule *step = trail[i];
    trail[i] = NULL;
    if (step != NULL && trail_violates()) i = steps;
    else trail[i] = step;
  }
  assert(trail_violates());
  for (int i = 0; i < steps; i++) {
    if (trail[i] == NULL) continue;
    const int *a = trail[i]->arguments;
    printf(trail[i]->format, a[0], a[1], a[2], a[3], a[4], a[5]);
  }
#define PRINT(name, property) if (!property()) printf("violated %s\n", name);
  INVARIANTS(PRINT)
}

/* Takes a step that next_enabled has found. Returns whether the new state violates an invariant. */
int fire(unsigned char *state, int index, int is_replay) {
  const struct rule *rule = &rules[*state][index];
  if (!apply(state, rule)) abort();
  if (is_replay) trail[steps++] = rule;
  if (!is_violated()) return 0;
  if (is_replay) print_trail();
  return 1;
}
