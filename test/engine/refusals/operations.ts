// The operations in which a write is tried: alone, in a transaction and in a script, on one shard and across two.

import { keySlot } from "../../../src/base/key-slot.ts";
import { elementsIn, textIn } from "../../../src/engine/slots/encoded-replies.ts";
import { foundCalls, namedKeysOf } from "../../../src/engine/slots/footprint.ts";
import { TextReader } from "../../../src/engine/slots/text-lists.ts";
import { transactionArgs } from "../../../src/engine/transactions/codec.ts";
import {
  commitArgs,
  finishArgs,
  prepareArgs,
  readOutcome,
} from "../../../src/shard-entries/cross-shard/messages.ts";
import { piecesOf } from "../../../src/shard-entries/cross-shard/travelling-values.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { roundId } from "../../../src/shard-state/transactions.ts";
import { nowMs, table } from "./observed-replica.ts";

/** The first writes take a job and serve a blocked client. The last one follows the write that is tried. */
const first = [
  ["LPOP", "jobs"],
  ["RPUSH", "awaited", "element"],
  ["PUBLISH", "channel", "text"],
];
const last = ["INCR", "count"];
export const blocked = ["BLPOP", "awaited", "0"];
/** On the second shard. */
export const farSetup = [["RPUSH", "far", "a", "b"]];
const farCall = ["LPOP", "far"];

const quoted = (args) => args.map((arg) => `'${arg}'`).join(", ");
const scriptOf = (before) =>
  `${before.map((args) => `redis.call(${quoted(args)})`).join(" ")}
  local result = redis.pcall(unpack(ARGV))
  redis.call(${quoted(last)})
  return { result }`;
/** As in Redis, a script stays in the cache whatever becomes of its run. */
export const setup = [
  ["RPUSH", "jobs", "a", "b"],
  ["SCRIPT", "LOAD", "return'1'"],
  ...[first, [farCall, ...first]].map((calls) => ["SCRIPT", "LOAD", scriptOf(calls)]),
];
const inner = (calls) => calls.map((args) => ({ dbIndex: 0, args }));
const inTransaction = (args) => [...first, args, last];
const inScript = (args, before = first) => ["EVAL", scriptOf(before), "0", ...args];

/** Gives `far` to the second replica, and all other slots to the first. */
export function divide([near, far]) {
  const slot = keySlot("far");
  near.keyspace.shard = Shard.bootstrap("near", [
    { first: 0, last: slot - 1 },
    { first: slot + 1, last: 16_383 },
  ]);
  far.keyspace.shard = Shard.bootstrap("far", [{ first: slot, last: slot }]);
}

const idOf = ({ keyspace }) => keyspace.shard.id;
const repliesIn = (reply) => readOutcome(new TextReader(elementsIn(reply).map(textIn))).replies.join("");

/** Two-phase commit as a coordinator does it. `parts` has the calls of each replica. Returns the error, or the replies of all parts. */
export function commit(replicas, parts, homeAt, { isGathered = false, isFull = false } = {}) {
  const id = roundId(nowMs, { series: "abc", number: 0 });
  const home = replicas[homeAt];
  const end = (result) => {
    for (const replica of replicas) {
      const { transactions } = replica.keyspace.shard;
      if (transactions.prepared.has(id)) replica.apply(finishArgs(nowMs, id, null));
      transactions.ended.clear();
      transactions.decisions.clear();
      if (transactions.memoryBytes !== 0) throw new Error("Memory is still reserved.");
    }
    return result;
  };
  const farKeys = [{ dbIndex: 0, key: "far" }];
  for (const [at, replica] of replicas.entries()) {
    const calls = inner(parts[at]);
    const isFar = idOf(replica) === "far";
    const named = foundCalls(table, calls).flatMap(namedKeysOf);
    const keys = isFar ? farKeys : named.filter(({ key }) => key !== "far");
    const opening = { keys, isWhole: !isFar, checked: [], watched: [], calls, protocol: 2 };
    const rest = {
      probes: [],
      sent: [],
      sentBytesMax: 0,
      overwritten: [],
      needsMemory: false,
      listings: null,
    };
    const trialAtMs = replica !== home && parts[at].some(([name]) => name === "EVAL") ? nowMs : 0;
    const reply = replica.apply(prepareArgs(nowMs, { ...opening, ...rest, id, home: idOf(home), trialAtMs }));
    if (reply.startsWith("-")) return end(reply);
  }
  const ending = { atMs: nowMs, runsPart: !isGathered, calls: [], pieces: [], removed: [] };
  const endings = new Map(replicas.map((replica) => [idOf(replica), ending]));
  const pieces = piecesOf(replicas[1].keyspace, farKeys);
  const gathered = isGathered ? [{ shardId: "far", keys: farKeys, pieces, existing: [] }] : [];
  const decided = home.apply(commitArgs(nowMs, { id, endings, gathered, isGathered, isFull, allKeys: null }));
  if (decided.startsWith("-")) return end(decided);
  const other = replicas[1 - homeAt];
  const decision = home.keyspace.shard.transactions.decisions.get(id)?.get(idOf(other));
  if (decision === undefined) return end("-needs other keys");
  const answers = [decided, other.apply(finishArgs(nowMs, id, decision))];
  return end(home.isHeard ? `*${answers.map(repliesIn).join("")}` : "");
}

/** By name. `run(replicas, args)` returns the encoded reply. */
export const operations = {
  alone: { shardCount: 1, run: ([replica], args) => replica.apply(args) },
  transaction: {
    shardCount: 1,
    isTransaction: true,
    run: ([replica], args) => replica.apply(transactionArgs([], inner(inTransaction(args)), true)),
  },
  script: { shardCount: 1, hasScript: true, run: ([replica], args) => replica.apply(inScript(args)) },
  "the home's part": {
    shardCount: 2,
    isTransaction: true,
    run: (replicas, args) => commit(replicas, [inTransaction(args), [farCall]], 0),
  },
  "another part": {
    shardCount: 2,
    isTransaction: true,
    run: (replicas, args) => commit(replicas, [inTransaction(args), [farCall]], 1),
  },
  "a script in another part": {
    shardCount: 2,
    isTransaction: true,
    hasScript: true,
    run: (replicas, args) => commit(replicas, [[inScript(args)], [farCall]], 1),
  },
  "a script on gathered keys": {
    shardCount: 2,
    isTransaction: true,
    hasScript: true,
    run: (replicas, args) =>
      commit(replicas, [[inScript(args, [farCall, ...first])], []], 0, { isGathered: true }),
  },
};
