// Every write of the command table is refused at each of its charges in turn (faults.ts), in each kind of operation (operations.ts). Then all is
// as before and the reply is the error, or all is as after an unlimited run.

import { expect, test } from "bun:test";
import { hasRefusableShares } from "../../../src/coordination/cross-shard/pipeline-batches.ts";
import { goesThroughLog } from "../../../src/engine/command.ts";
import { textIn } from "../../../src/engine/slots/encoded-replies.ts";
import { callsOf, dataCommands, kindsOf } from "../../integration/memory-sweep/calls.ts";
import { data, idAt, memberAt, smallSize, stepSize } from "../../integration/memory-sweep/data.ts";
import { reloaded } from "../../keyspace/reloaded.ts";
import { sized } from "../../support/long-tests.ts";
import { faults } from "./faults.ts";
import { ObservedReplica } from "./observed-replica.ts";
import { blocked, commit, divide, farSetup, operations, setup } from "./operations.ts";

/** A command with more charges of one kind is refused at the first ones, and at some later ones. */
const pointsMax = sized({ quick: 5, long: 12 });
const hasAllOptions = sized({ quick: false, long: true });
const refused = new Set();

/** The replicas of one case. `isLarge`: the value has pages, and the room is too small for a reply with all of it. */
function worldOf({ hasEffects, isLarge, kind, name }, operation) {
  const replicas = Array.from({ length: operation.shardCount }, () => new ObservedReplica());
  const [near, far] = replicas;
  const { before = [], create, grow, small } = data[kind];
  const own = isLarge ? [...(create?.(200_000) ?? small("key", 0)), ...grow(0)] : small("key", 0);
  for (const args of [...before, ...own, ...small("other", 1), ...setup]) near.apply(args);
  const payload = near.apply(name.startsWith("function") ? ["FUNCTION", "DUMP"] : ["DUMP", "key"]);
  for (const args of far === undefined ? [] : farSetup) far.apply(args);
  for (const replica of replicas) if (hasEffects) replica.apply(["CHANGEFEED", "CREATE", "feed", "VALUES"]);
  if (far !== undefined) divide(replicas);
  near.apply(blocked);
  for (const replica of replicas) {
    replica.observe(hasEffects);
    replica.rewind();
    if (isLarge && operation === operations.alone) replica.workBytes = 0;
  }
  const words = {
    "<dump>": payload.startsWith("$-") ? "" : textIn(payload),
    "<member>": memberAt(0),
    "<id>": idAt(0),
  };
  return {
    replicas,
    hasScript: operation.hasScript,
    run: (args) =>
      operation.run(
        replicas,
        args.map((word) => words[word] ?? word.replace("<at>", "1")),
      ),
    state: () => replicas.map((replica) => replica.state()),
  };
}

/** The places among `count` charges at which to refuse. */
function pointsAmong(count) {
  const all = Array.from({ length: count }, (_, at) => at);
  const stride = Math.ceil(count / pointsMax);
  return all.filter((at) => at < pointsMax || at % stride === 0 || at >= count - 2);
}

function check(given, operationName, args) {
  const operation = operations[operationName];
  const label = `${args.join(" ").slice(0, 80)} (${JSON.stringify(given)}) in ${operationName}`;
  let world = worldOf(given, operation);
  const before = world.state();
  const charges = {};
  let reply = "";
  Object.entries(faults).reduce(
    (run, [name, fault]) =>
      () =>
        void (charges[name] = fault.chargesOf(run, world)),
    () => void (reply = world.run(args)),
  )();
  const after = world.state();
  // A flush needs a further round, with all keys.
  if (reply === "-needs other keys") return;
  world = null;
  for (const [name, fault] of Object.entries(faults))
    for (const at of pointsAmong(charges[name].length)) {
      world ??= worldOf(given, operation);
      const got = fault.refusing(charges[name][at], at, () => world.run(args), world);
      const point = `${label}, ${name} ${at}: ${got.slice(0, 120)}`;
      if (got === reply) {
        expect(world.state(), point).toEqual(after);
        world = null;
        if (name === "steps of a script") break;
        continue;
      }
      expect(got, point).toStartWith(operation.isTransaction ? "-EXECABORT " : "-");
      expect(got, point).toContain(fault.error);
      for (const replica of world.replicas) replica.rewind();
      expect(world.state(), point).toEqual(before);
      refused.add(`${name} in ${operationName}`);
    }
  // The refusals have left nothing that a later run would notice.
  if (world !== null) expect([world.run(args), world.state()], label).toEqual([reply, after]);
}

/** A follower that has loaded a snapshot writes no reply, and must come to the same charges as the leader with a client of either protocol. */
function checkReplicas(given, operation, args) {
  for (const protocol of [2, 3]) {
    const [leader, follower] = [worldOf(given, operation), worldOf(given, operation)];
    const { keyspace, workBytes } = follower.replicas[0];
    follower.replicas[0] = Object.assign(new ObservedReplica(reloaded(keyspace)), {
      isHeard: false,
      workBytes,
    });
    if (given.hasEffects) follower.replicas[0].observe(true);
    const chargesOf = (world) => {
      world.replicas[0].protocol = protocol;
      let replies = [];
      return [
        faults.memory.chargesOf(() => (replies = faults.reply.chargesOf(() => world.run(args)))),
        replies,
      ];
    };
    expect(chargesOf(follower), `${args.join(" ").slice(0, 80)}, RESP${protocol}`).toEqual(chargesOf(leader));
  }
}

const writes = [...dataCommands].filter(([, command]) => goesThroughLog(command));

function isPossible({ flags }, { hasScript, isTransaction }) {
  return (
    !(hasScript && flags.includes("noscript")) &&
    !((isTransaction || hasScript) && flags.includes("no_multi"))
  );
}

test.each(writes.map(([name]) => name))("%s runs whole or not at all", (name) => {
  const command = dataCommands.get(name);
  const names = Object.keys(operations).filter((each) => isPossible(command, operations[each]));
  let count = name.length;
  for (const kind of kindsOf(name))
    for (const isLarge of data[kind].grow === undefined ? [false] : [false, true])
      for (const args of callsOf(name, kind, isLarge ? stepSize : smallSize, hasAllOptions)) {
        if (args.some((word) => word === "huge" || word.includes("2e8"))) continue;
        // The calls take turns with the effects, and with the operations on large values and across shards.
        count++;
        const isChosen = (_, at) =>
          isLarge ? at === 0 || at === 1 + (count % 6) : at < 3 || at === 3 + (count % 4);
        for (const operationName of names.filter(isChosen)) {
          const given = { hasEffects: (count + operationName.length) % 5 < 2, isLarge, kind, name };
          check(given, operationName, args);
          if (operations[operationName].shardCount === 1)
            checkReplicas(given, operations[operationName], args);
        }
      }
});

test("a write that splits by key is tried in a pipeline, unless it draws nothing from its budget", () => {
  const untried = writes.filter(
    ([, command]) =>
      command.split !== undefined &&
      command.keySpecs.length > 0 &&
      !hasRefusableShares({ command, split: {} }),
  );
  expect(untried.length).toBeGreaterThan(0);
  for (const [name] of untried)
    for (const kind of kindsOf(name))
      for (const args of callsOf(name, kind, smallSize, true))
        for (const fault of [faults["steps of a command"], faults["memory of a command"]]) {
          const world = worldOf({ hasEffects: true, isLarge: false, kind, name }, operations.alone);
          expect(
            fault.chargesOf(() => world.run(args)),
            name,
          ).toEqual([]);
        }
});

function canMeet(faultName, { hasScript, isTransaction }) {
  if (faultName === "steps of a script") return hasScript;
  return faultName !== "steps of a transaction" || (isTransaction && !hasScript);
}

test("every kind of refusal has happened in every kind of operation that can meet it", () => {
  const missing = Object.keys(faults).flatMap((name) =>
    Object.keys(operations)
      .filter((each) => canMeet(name, operations[each]))
      .map((each) => `${name} in ${each}`)
      .filter((each) => !refused.has(each)),
  );
  expect(missing).toEqual([]);
});

test.each([
  [60_000, ["*$-1\r\n", ":1\r\n", ":3\r\n"]],
  [70_000, ["-EXECABORT Transaction discarded because of", ":2\r\n", ":2\r\n"]],
])("a script may add only little to the keys of another shard that is full: %d bytes", (bytes, expected) => {
  const { replicas } = worldOf(
    { hasEffects: false, isLarge: false, kind: "list", name: "rpush" },
    { shardCount: 2 },
  );
  const script = [
    "EVAL",
    "redis.call('LPOP', 'jobs') redis.call('RPUSH', 'far', ARGV[1])",
    "0",
    "x".repeat(bytes),
  ];
  const reply = commit(replicas, [[script], []], 0, { isGathered: true, isFull: true });
  expect([
    reply.split(":")[0],
    replicas[0].apply(["LLEN", "jobs"]),
    replicas[1].apply(["LLEN", "far"]),
  ]).toEqual(expected);
});
