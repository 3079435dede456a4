import { Frontier, Uint32List } from "./frontier.js";
import { Nodes } from "./nodes.js";
import type { Scenario } from "./scenario.js";
import { start } from "./scenario.js";
import type { SearchState } from "./search_state.js";
import { keyOf, Successors } from "./search_state.js";
import { VisitedSet } from "./visited_set.js";

export interface SearchResult {
  readonly scenario: string;
  readonly states: number;
  readonly transitions: number;
  /** Number of distinct node states. `steps` counts the calls to the core. */
  readonly nodes: number;
  readonly steps: number;
  readonly depth: number;
  /** Whether every reachable state was visited. */
  readonly complete: boolean;
  readonly violation: { readonly what: string; readonly trace: readonly string[] } | null;
  /** The kinds of facts reached, which show that the search was not vacuous. */
  readonly reached: readonly string[];
}

/** A search that reaches this many states is incomplete, and fails. */
const STATES_MAX = 2_000_000;

/** Searches breadth-first, so that the first violation has the shortest trace. */
export function search(scenario: Scenario, statesMax = STATES_MAX): SearchResult {
  const nodes = new Nodes();
  const successors = new Successors(nodes, scenario);
  const first = start(nodes, scenario);
  const visited = new VisitedSet();
  const frontier = new Frontier();
  const predecessors = new Predecessors();
  visited.add(keyOf(first));
  frontier.push(first);
  let transitions = 0;
  let depth = 0;
  let levelEnds = 1;
  const result = (complete: boolean, violation: SearchResult["violation"]): SearchResult => ({
    scenario: scenario.name,
    states: visited.size,
    transitions,
    nodes: nodes.all.length,
    steps: nodes.steps,
    depth,
    complete,
    violation,
    reached: successors.checker.reached(),
  });
  for (let at = 0; ; at++) {
    if (visited.size >= statesMax) return result(false, null);
    const world = frontier.shift();
    if (world === undefined) return result(true, null);
    if (at === levelEnds) {
      depth++;
      levelEnds = visited.size;
    }
    const next = successors.of(world);
    for (const [choice, { world: to, violation }] of next.entries()) {
      transitions++;
      if (violation !== null)
        return result(false, {
          what: violation,
          trace: describePath(successors, first, [...predecessors.pathTo(at), choice]),
        });
      if (!visited.add(keyOf(to))) continue;
      frontier.push(to);
      predecessors.push(at, choice);
    }
  }
}

/** Stores each state's predecessor, to reconstruct the path to it. */
class Predecessors {
  private readonly parents = new Uint32List();
  private readonly choices = new Uint32List();

  push(parent: number, choice: number): void {
    this.parents.push(parent);
    this.choices.push(choice);
  }

  pathTo(state: number): number[] {
    const choices: number[] = [];
    for (let at = state; at > 0; at = this.parents.at(at - 1)) choices.push(this.choices.at(at - 1));
    return choices.reverse();
  }
}

/** Replays a path and describes each step. */
function describePath(successors: Successors, first: SearchState, choices: readonly number[]): string[] {
  let world = first;
  return choices.map((choice) => {
    const step = successors.of(world, true)[choice];
    world = step?.world ?? world;
    return step?.action ?? "";
  });
}
