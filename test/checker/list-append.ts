// Whether transactions that read lists and append unique elements to them are strictly serializable (Kingsbury and Alvaro, "Elle", 2020).
// The longest read of a list tells the order of its appends. That gives the dependencies between the transactions, and with the edges of
// real time and of each connection's order they must form no cycle.

import type { Operation } from "./history.ts";
import type { CheckResult } from "./linearizability.ts";

/** Its reads come first. It appends `element`, which no other transaction has, once to each of `appended`. */
export interface AppendInput {
  readonly read: readonly string[];
  readonly appended: readonly string[];
  readonly element: string;
}

/** The output has the elements of each list that was read. */
export type AppendOperation = Operation<AppendInput, readonly (readonly string[])[]>;

class Anomaly extends Error {}

/** Nodes are the positions of the operations; those beyond them are moments. */
type Graph = Map<number, Map<number, string>>;

/** `operations` are in the order of their calls. A client uses a new connection only when nothing is open on its old one. */
export function checkListAppend(operations: readonly AppendOperation[]): CheckResult {
  try {
    const graph = dependencies(operations);
    addRealTime(graph, operations);
    addConnectionOrder(graph, operations);
    const cycle = cycleIn(graph);
    if (cycle !== null) throw new Anomaly(explained(cycle, graph, operations));
    return { kind: "linearizable" };
  } catch (error) {
    if (!(error instanceof Anomaly)) throw error;
    return { kind: "violation", partition: "lists of several shards", explanation: error.message };
  }
}

function addEdge(graph: Graph, from: number, to: number, reason: string): void {
  if (from !== to) graph.set(from, (graph.get(from) ?? new Map<number, string>()).set(to, reason));
}

/** For each list, its elements as far as anybody has read them. */
function ordersOf(operations: readonly AppendOperation[]): Map<string, readonly string[]> {
  const orders = new Map<string, readonly string[]>();
  for (const { input, output } of operations) {
    for (const [at, seen] of (output ?? []).entries()) {
      const key = input.read[at]!;
      const known = orders.get(key) ?? [];
      const [shorter, longer] = known.length < seen.length ? [known, seen] : [seen, known];
      if (shorter.some((element, place) => element !== longer[place]))
        throw new Anomaly(`${key} was read as [${shorter.join()}] and as [${longer.join()}]`);
      orders.set(key, longer);
    }
  }
  return orders;
}

/** For each list, the positions of the operations that appended what was read of it, in that order. */
function writersOf(operations: readonly AppendOperation[]): Map<string, readonly number[]> {
  const byElement = new Map(operations.map(({ input }, at) => [input.element, at]));
  const writers = new Map<string, readonly number[]>();
  for (const [key, order] of ordersOf(operations)) {
    if (new Set(order).size < order.length) throw new Anomaly(`${key} has an element twice: ${order.join()}`);
    const stray = order.find((each) => !operations[byElement.get(each) ?? -1]?.input.appended.includes(key));
    if (stray !== undefined) throw new Anomaly(`${key} has ${stray}, which nobody has appended`);
    writers.set(
      key,
      order.map((element) => byElement.get(element)!),
    );
  }
  return writers;
}

function dependencies(operations: readonly AppendOperation[]): Graph {
  const graph: Graph = new Map();
  const writers = writersOf(operations);
  // An operation of unknown outcome has happened if any of its appends was seen.
  const seen = new Set([...writers.values()].flat());
  const committed = [...operations.keys()].filter((at) => operations[at]!.output !== null || seen.has(at));
  for (const [key, order] of writers) {
    const ordered = new Set(order);
    const later = committed.filter((at) => operations[at]!.input.appended.includes(key) && !ordered.has(at));
    const nextAfter = (count: number): readonly number[] => (count < order.length ? [order[count]!] : later);
    for (const [place, writer] of order.entries())
      for (const next of nextAfter(place + 1)) addEdge(graph, writer, next, `appended to ${key} before`);
    for (const [reader, { input, output }] of operations.entries()) {
      const count = output?.[input.read.indexOf(key)]?.length;
      if (count === undefined) continue;
      if (order.slice(0, count).includes(reader)) throw new Anomaly(`${input.element} read its own future`);
      if (count > 0) addEdge(graph, order[count - 1]!, reader, `was seen in ${key} by`);
      for (const next of nextAfter(count)) addEdge(graph, reader, next, `did not see in ${key}`);
    }
  }
  return graph;
}

/** A chain of the moments at which operations returned keeps the number of edges linear. */
function addRealTime(graph: Graph, operations: readonly AppendOperation[]): void {
  const events = operations
    .flatMap(({ calledAt, returnedAt }, at) => [
      { at, time: calledAt, isReturn: false },
      ...(returnedAt < Infinity ? [{ at, time: returnedAt, isReturn: true }] : []),
    ])
    .sort((one, other) => one.time - other.time || Number(one.isReturn) - Number(other.isReturn));
  let moment = operations.length;
  for (const { at, isReturn } of events) {
    if (!isReturn) addEdge(graph, moment, at, "");
    else {
      addEdge(graph, moment, ++moment, "");
      addEdge(graph, at, moment, "returned before the call of");
    }
  }
}

/** An operation that was answered precedes all that its client sent later, also if those were under way at the same time. */
function addConnectionOrder(graph: Graph, operations: readonly AppendOperation[]): void {
  const lastAnswered = new Map<number, number>();
  for (const [at, { client, output }] of operations.entries()) {
    const before = lastAnswered.get(client);
    if (before !== undefined) addEdge(graph, before, at, "was sent on the same connection before");
    if (output !== null) lastAnswered.set(client, at);
  }
}

function cycleIn(graph: Graph): readonly number[] | null {
  const finished = new Set<number>();
  for (const start of graph.keys()) {
    const path = new Set<number>();
    const stack: { readonly node: number; readonly rest: Iterator<number> }[] = [];
    const enter = (node: number): void => {
      path.add(node);
      stack.push({ node, rest: (graph.get(node) ?? new Map<number, string>()).keys() });
    };
    if (!finished.has(start)) enter(start);
    while (stack.length > 0) {
      const { node, rest } = stack.at(-1)!;
      const next = rest.next();
      if (next.done === true) {
        stack.pop();
        path.delete(node);
        finished.add(node);
      } else if (path.has(next.value)) return [...path].slice([...path].indexOf(next.value));
      else if (!finished.has(next.value)) enter(next.value);
    }
  }
  return null;
}

function explained(cycle: readonly number[], graph: Graph, operations: readonly AppendOperation[]): string {
  const lines = cycle.flatMap((node, place) => {
    const operation = operations[node];
    if (operation === undefined) return [];
    const { input, calledAt, returnedAt } = operation;
    const reason = graph.get(node)!.get(cycle[(place + 1) % cycle.length]!)!;
    return [`${JSON.stringify(input)} (${calledAt} to ${returnedAt}) ${reason}`];
  });
  return [...lines, "the first of these"].join("\n");
}
