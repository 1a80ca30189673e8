// Commands that change no data: those that inspect a process, CLIENT PAUSE, UNBLOCK and KILL, and WAIT. They arrive at any stage of any
// fault, and each must be answered.

import { runningQueriesMax } from "../../../src/node/replica/open-queries.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { runSteps, type Steps } from "../gateways/steps.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import {
  conversations,
  conversationsWithNodes,
  largeConversations,
  query,
  scriptConversations,
} from "./conversations.ts";
import { isRefusal } from "./deviations.ts";
import { aWhile, beginCause, type FaultContext, recordFault } from "./fault-context.ts";
import { brief } from "./operation.ts";
import { beginShortage, type Family, undoesOperations } from "./repeated-faults.ts";

export const operatorTools: readonly Family[] = [
  { name: "inspection", percent: 30, strike: inspect },
  { name: "client pause", percent: 15, strike: pauseClients },
  { name: "waits for copies", percent: 20, strike: waitForCopies },
  { name: "interrupted clients", percent: 20, strike: interruptClient },
  {
    name: "large requests",
    percent: 90,
    applies: ({ plan }) => plan.hasLargeValues,
    strike: sendLargeRequests,
  },
  { name: "many queries", percent: 50, applies: ({ hasSearch }) => hasSearch, strike: sendManyQueries },
];

/** With so much left, a process has memory for one large request or reply, or for a few. */
const scarceMegabytes = [22, 23, 24, 26, 30];
/** After this time, a server takes a client that does not read for stalled. */
const stalledMs = 1000;
const monitorLine = /^\d+\.\d{6} \[/;

function* inspect(context: FaultContext): Steps {
  const { audience, random, world } = context;
  const target = pick(random, audience.targets());
  const isGateway = world.gateways.some(({ name }) => name === target);
  const all = isGateway ? conversations : [...conversations, ...conversationsWithNodes];
  const key = pick(random, audience.source.keys);
  recordFault(context, "inspection", [{ name: target }]);
  const tool = new Tool(context, target);
  for (let left = 5; left > 0; left--) {
    const lines = pick(random, all);
    yield* tool.send(lines, key);
    if (lines[0].startsWith("MONITOR")) yield aWhile(context);
    yield* tool.send(["RESET -> ^RESET$"]);
  }
  if (chance(random, 30)) tool.socket.sendBytes(Buffer.from(pick(random, ["*1\r\n$x\r\n", "POST /\r\n"])));
  yield 20;
  tool.socket.close();
}

export function* sendLargeRequests(
  context: FaultContext,
  target = pick(context.random, context.audience.targets()),
): Steps {
  const { random, world } = context;
  const hosts = [...world.gateways, ...world.whole.machines].filter(({ name }) => name === target);
  const end =
    undoesOperations(context) && chance(random, 80) ? beginShortage(context, hosts, scarceMegabytes) : null;
  // The process has to notice the shortage first.
  yield 200;
  const first = random.below(largeConversations.length);
  runSteps(world.whole, endAfter(context.swarm.electionTimeoutMs + aWhile(context), end));
  yield* converseAtOnce(context, target, [
    ...largeConversations.slice(first),
    ...largeConversations.slice(0, first),
  ]);
  yield 3 * context.swarm.electionTimeoutMs + 3 * aWhile(context);
}

function* endAfter(delayMs: number, end: (() => void) | null): Steps {
  yield delayMs;
  end?.();
}

/** A node runs only some of them at a time. */
function* sendManyQueries(context: FaultContext): Steps {
  const target = pick(context.random, context.audience.targets());
  yield* converseAtOnce(
    context,
    target,
    Array.from({ length: runningQueriesMax + 5 }, () => query),
  );
  yield 3 * aWhile(context);
}

function* converseAtOnce(context: FaultContext, target: string, all: readonly (readonly string[])[]): Steps {
  const { audience, random, world } = context;
  const key = pick(random, audience.source.keys);
  recordFault(context, "burst", [{ name: target }]);
  let openCount = all.length;
  function* converse(lines: readonly string[]): Steps {
    const tool = new Tool(context, target);
    if (chance(random, 30)) runSteps(world.whole, readLate(tool, aWhile(context)));
    yield* tool.send(lines, key);
    tool.socket.close();
    openCount--;
  }
  for (const lines of all) runSteps(world.whole, converse(lines));
  yield () => openCount === 0;
}

function* readLate({ socket }: Tool, delayMs: number): Steps {
  yield () => socket.wasConnected || socket.isOver;
  yield* endAfter(delayMs + stalledMs, socket.stopReading());
}

/** CLIENT UNBLOCK or CLIENT KILL, for a client that waits for a reply. */
function* interruptClient(context: FaultContext): Steps {
  const { audience, random } = context;
  const waiting = audience.connections.filter(
    ({ endedMs, openCount }) => endedMs === Infinity && openCount > 0,
  );
  if (waiting.length === 0) return;
  const { host, name, target } = pick(random, waiting);
  const tool = new Tool(context, target);
  const [list = ""] = yield* tool.send(["CLIENT LIST -> ^id="]);
  const id = new RegExp(`^id=(\\d+) addr=${host}:`, "m").exec(list)?.[1];
  if (id !== undefined) {
    const line = pick(random, [`UNBLOCK ${id}`, `UNBLOCK ${id} ERROR`, `KILL ID ${id}`]);
    recordFault(context, "client-interrupted", [{ name: target }], `(${name}, ${line})`);
    const end = beginCause(context, line.startsWith("KILL") ? "kill" : "unblock", [{ name }]);
    yield* tool.send([`CLIENT ${line} -> ^[01]$`]);
    end();
  }
  tool.socket.close();
}

function* pauseClients(context: FaultContext): Steps {
  const { audience, random } = context;
  const target = pick(random, audience.targets());
  const forMs = 1 + aWhile(context);
  const mode = pick(random, ["WRITE", "WRITE", "ALL"]);
  recordFault(context, "client-pause", [{ name: target }], `(${forMs} ms, ${mode})`);
  const end = beginCause(context, "pause", [{ name: target }]);
  const tool = new Tool(context, target);
  yield* tool.send([`CLIENT PAUSE ${forMs} ${mode} -> ^OK$`]);
  runSteps(context.world.whole, converseAtOnce(context, target, [pick(random, scriptConversations)]));
  yield random.below(2 * forMs);
  yield* tool.send(["CLIENT UNPAUSE -> ^OK$"]);
  tool.socket.close();
  end();
}

function* waitForCopies({ audience, random }: FaultContext): Steps {
  for (let left = 10; left > 0; left--) {
    const args = ["WAIT", pick(random, ["1", "2", "3"]), pick(random, ["20", "300"])];
    pick(random, audience.clients)?.sendIfIdle(args, "local");
    yield random.below(100);
  }
}

/** An operator's connection to a node or gateway. */
class Tool {
  readonly socket: VirtualClient;
  readonly #isOver: () => boolean;

  constructor({ world: { whole } }: FaultContext, target: string) {
    const processOf = () => whole.machines.find(({ name }) => name === target)?.process;
    const process = processOf();
    this.socket = whole.connect(target);
    this.#isOver = () => this.socket.isOver || processOf() !== process;
  }

  /** Takes lines as in conversations.ts. Returns the replies that come before the connection or the process ends. */
  *send(lines: readonly string[], key = "") {
    const parts = lines.map((line) => line.split(" -> "));
    const answered = parts.filter((each) => each.length > 1);
    const replies: string[] = [];
    this.socket.listener = (reply) => {
      const text = reply === null ? "" : textOf(reply);
      if (reply === null || this.#isOver() || reply.kind === "push" || monitorLine.test(text)) return;
      const [request, pattern] = answered[replies.length] ?? ["nothing", "^-ERR Protocol error"];
      // An error that comes from the state of the cluster may change the later replies, too.
      const isExcused = [...replies, text].some((each) => isRefusal(each.replace(/^\[?-/, "")));
      if (!isExcused && !new RegExp(pattern).test(text))
        throw new Error(`${brief(request, 200)} has got ${brief(text, 200)} from ${this.socket.target}`);
      replies.push(text);
    };
    for (const [request] of parts)
      this.socket.send(
        request.split(" ").map((word) => (word === "KEY" ? key : word)),
        null,
      );
    yield () => replies.length === answered.length || this.#isOver();
    return replies;
  }
}
