// The rules by which `vlot restart` chooses its next step.

import { expect, test } from "bun:test";
import { nextStep } from "../../src/cli/restart/next-step.ts";

/** A ready voter in a process of its own, which the run has checked. */
function node(address, { status, ...facts } = {}) {
  const usual = {
    process: address,
    version: "",
    checkedBy: "run",
    restartedBy: "",
    phase: "ready",
    text: "",
  };
  const known = status === null ? null : { ...usual, ...status };
  return {
    address,
    isVoter: true,
    role: "follower",
    shard: 0,
    problem: "",
    unlinked: [],
    status: known,
    ...facts,
  };
}

/** The nodes of one process, with their roles in each shard. */
const machine = (name, ...roles) =>
  roles.map((role, shard) => node(name + shard, { role, shard, status: { process: name } }));

const leader = { role: "leader" };
const restarted = { status: { process: "new", restartedBy: "run", checkedBy: "" } };
const inPhase = (phase) => ({ status: { phase, text: phase } });

/** The step as a text. */
function stepFor(nodes, run = {}) {
  const checked = new Map(nodes.map(({ address, status }) => [address, status?.process]));
  const step = nextStep(nodes, {
    id: "run",
    isForced: false,
    checked,
    begun: new Map(),
    memberCount: 0,
    held: null,
    ...run,
  });
  const detail =
    step.nodes?.map(({ address }) => address).join() ?? step.node?.address ?? step.subject ?? step.reason;
  return `${step.kind} ${detail ?? ""}`.trim();
}

test("all nodes are checked first, then followers are restarted, and the leader last", () => {
  const nodes = [node("a", leader), node("b"), node("c")];
  expect(stepFor(nodes, { checked: new Map([["b", "b"]]) })).toBe("check a,c");
  expect(stepFor(nodes)).toBe("restart b");
  expect(stepFor([nodes[0], node("b", restarted), nodes[2]])).toBe("restart c");
  expect(stepFor([nodes[0], node("b", restarted), node("c", restarted)])).toBe("restart a");
  expect(stepFor(["a", "b", "c"].map((name) => node(name, restarted)))).toBe("done");
});

test.each([
  ["does not answer", { status: null }],
  ["is loading", inPhase("loading")],
  ["is stopping", inPhase("stopping")],
  ["is not ready after its restart", { status: { ...restarted.status, phase: "unready" } }],
])("no node is stopped while another one %s, also in another shard or with --force", (_, facts) => {
  const shard = [node("a", leader), node("b"), node("c")];
  const other = [node("d", { shard: 1 }), node("e", { shard: 1 }), node("f", { shard: 1, ...facts })];
  expect(stepFor([...shard, ...other], { isForced: true })).toBe("wait f");
});

test("a single node that is not ready goes first, but not one of two", () => {
  expect(stepFor([node("a", leader), node("b"), node("c", inPhase("unready"))])).toBe("restart c");
  expect(stepFor([node("a", leader), node("b", inPhase("unready")), node("c", inPhase("unready"))])).toBe(
    "wait b",
  );
});

test("the voters that stay need links to each other", () => {
  expect(stepFor([node("a", leader), node("b"), node("c", { unlinked: ["a"] })])).toBe("wait c");
  expect(stepFor([node("a", leader), node("b"), node("c", { unlinked: ["b"] })])).toBe("restart b");
});

test("a node that the majority needs is restarted only with --force", () => {
  const nodes = [node("a", leader), node("b"), node("c", { isVoter: false })];
  expect(stepFor(nodes)).toStartWith("refuse the majority needs a");
  expect(stepFor(nodes, { isForced: true })).toBe("restart b");
});

test("the nodes of one process go together, and the process with the fewest leaders first", () => {
  const nodes = [
    ...machine("a", "leader", "follower"),
    ...machine("b", "follower", "leader"),
    ...machine("c", "follower", "follower"),
  ];
  expect(stepFor(nodes)).toBe("restart c0,c1");
});

test("a restart is awaited until the node runs as a new process, and all members are listed", () => {
  const run = { begun: new Map([["b", "b"]]), memberCount: 3 };
  expect(stepFor([node("a", leader), node("b"), node("c")], run)).toBe("wait b");
  expect(stepFor([node("b", restarted)], run)).toBe("wait all members");
  const byOthers = node("b", { status: { process: "new", checkedBy: "" } });
  expect(stepFor([node("a", leader), byOthers, node("c")], run)).toStartWith("refuse b has exited after");
});

test("a run ends when another one has checked a node", () => {
  const nodes = [node("a", leader), node("b"), node("c", { status: { checkedBy: "other" } })];
  expect(stepFor(nodes)).toBe("refuse another vlot restart has taken over.");
});

test("nodes without the command are named, with the manual steps", () => {
  const old = {
    status: null,
    problem: "ERR unknown command 'RAFT.RESTART', with args beginning with: 'STATE' ",
  };
  expect(stepFor([node("a", old), node("b"), node("c", old)])).toMatch(
    /^refuse .*0\.18.*: a, c\.\n[^]*SIGTERM/,
  );
});

test("with --hold, each shard records the hold as soon as one of its nodes can", () => {
  const old = ["b", "c"].map((name) => node(name, { status: { level: "" } }));
  const held = new Set();
  expect(stepFor([node("a", { status: { level: "" } }), ...old], { held })).toBe("restart a");
  const mixed = [node("a", { status: { ...restarted.status, level: "18" } }), ...old];
  expect(stepFor(mixed, { held })).toBe("hold a");
  expect(stepFor(mixed, { held: held.add("a") })).toBe("restart b");
});
