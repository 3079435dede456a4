/*
 * Runs a compiled Murphi model through the steps on standard input, such as "Recruit 2 3 1". Prints the first rule or
 * invariant that a step breaks, after its line number. model.c has the output of murphi2c, followed by the lists
 * PROCEDURES and INVARIANTS.
 */
#include "model.c"

static int line_number;

static void reject(const char *rule) {
  printf("%d %s\n", line_number, rule);
  exit(EXIT_SUCCESS);
}

int main(void) {
  char line[128], name[32];
  int a[5];
  failed_assumption = reject;
  while (fgets(line, sizeof line, stdin) != NULL) {
    line_number++;
    int count = sscanf(line, "%31s %d %d %d %d %d", name, &a[0], &a[1], &a[2], &a[3], &a[4]) - 1;
#define CALL(procedure, arity, ...) if (count == arity && strcmp(name, #procedure) == 0) procedure(__VA_ARGS__); else
    PROCEDURES(CALL) error(line);
#define CHECK(name, property) if (!property()) reject(name);
    INVARIANTS(CHECK)
  }
  puts("accepted");
}
