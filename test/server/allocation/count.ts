// Prints how many objects of the most frequent type three nodes together allocate for each pipelined command, as JSON. It runs in a process of its own whose garbage
// collector is off, so that the objects on the heap are all that were ever allocated.

import { connectDirectly } from "../../sim/world/direct-connection.ts";
import { heapStats } from "bun:jsc";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { sized } from "../../support/long-tests.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";

/** Of each pipeline. All together stay within the objects that a process keeps for reuse, which the three nodes share here: 10,900 forwarded SETs. */
const commandCount = 330;
/** So many pipelines share each entry, whose own objects, with those of the simulated network and disks, are about two thousand. */
const clientCount = 32;
const roundsMax = 5;
/** A load is repeated until it stays below this. */
const limit = Number(process.argv[2]);

/** Each makes the commands for one key. They leave the data as large as they were. */
const loads = {
  SET: (n) => [["SET", `s:${n}`, `value of ${n}`]],
  GET: (n) => [["GET", `s:${n}`]],
  INCR: (n) => [["INCR", `c:${n}`]],
  "GET of a counter": (n) => [["GET", `c:${n}`]],
  HSET: (n, round) => [["HSET", `h:${n}`, `field${round % 4}`, `v${round}`]],
  HGET: (n) => [["HGET", `h:${n}`, "field1"]],
  "LPUSH and RPOP": (n) => [
    ["LPUSH", `l:${n}`, `job ${n}`],
    ["RPOP", `l:${n}`],
  ],
  SADD: (n, round) => [["SADD", `t:${n}`, n % 2 === 0 ? `m${round % 4}` : String((round % 4) * 1000)]],
  ZADD: (n, round) => [["ZADD", `z:${n}`, String((round * 7) % 5), `m${round % 4}`]],
  "GET on a follower": (n) => [["GET", `s:${n}`]],
  "SET on a follower": (n) => [["SET", `s:${n}`, `value of ${n}`]],
  "SET by a restricted user": (n) => [["SET", `s:${n}`, `value of ${n}`]],
  "GET by a restricted user": (n) => [["GET", `s:${n}`]],
  "SET by a restricted user on a follower": (n) => [["SET", `s:${n}`, `value of ${n}`]],
  "SET and DEL": (n) => [
    ["SET", `d:${n}`, "v"],
    ["DEL", `d:${n}`, `missing:${n}`],
  ],
  EXPIRE: (n, round) => [["EXPIRE", `s:${n}`, String(10_000 + round)]],
  "HSET beside an index": (n, round) => [["HSET", `h:${n}`, `field${round % 4}`, `v${round}`]],
  "HGET beside an index on a follower": (n) => [["HGET", `h:${n}`, "field1"]],
  // It shows that the count sees a string for each command.
  BITCOUNT: (n) => [["BITCOUNT", `c:${n}`]],
};

const names = sized({
  quick: [
    "SET",
    "GET on a follower",
    "SET by a restricted user on a follower",
    "HSET beside an index",
    "BITCOUNT",
  ],
  long: Object.keys(loads),
});

const settings = { "log-max-file-size": "4gb", "follower-mode": "proxy", "slowlog-log-slower-than": "-1" };
const world = new VirtualWorld({ seed: 1, machines: 3, isWatched: false, settings });
world.formCluster();

call(connect(world.leader.process), "ACL SETUSER app on >secret ~other:* ~s:* +@all -@dangerous");

const result = {};
for (const name of names) {
  const commandsFor = loads[name];
  const machine = name.endsWith("follower")
    ? world.machines.find((each) => each !== world.leader)
    : world.leader;
  const clients = Array.from({ length: clientCount }, () => connect(machine.process));
  if (name.includes("restricted")) for (const client of clients) call(client, "AUTH app secret");
  if (name === "HSET beside an index")
    call(clients[0], "FT.CREATE index PREFIX 2 doc: h:x SCHEMA field1 TAG");
  const pipelines = Array.from({ length: 2 }, (_, round) => {
    const commands = Array.from({ length: commandCount }, (__, n) => commandsFor(n, round))
      .flat()
      .slice(0, commandCount);
    return { bytes: encodeRequests([...commands, ["ECHO", "end"]]), count: commands.length };
  });
  const exchange = ({ bytes }) => {
    for (const client of clients) client.send(bytes);
    world.runUntil("the replies", () => clients.every((client) => client.isAnswered));
  };
  // The first round creates the keys.
  exchange(pipelines[0]);
  // A round with more commands in flight than any before allocates the objects that later ones reuse. What each command allocates shows in all.
  for (let round = 1; round <= roundsMax && !(result[name] < limit); round++) {
    const before = heapStats().objectTypeCounts;
    exchange(pipelines[round % 2]);
    const added = Object.entries(heapStats().objectTypeCounts).map(
      ([type, count]) => count - (before[type] ?? 0),
    );
    result[name] = Math.max(...added) / (clientCount * pipelines[0].count);
  }
}
console.log(JSON.stringify(result));

function call(client, command) {
  client.send(encodeRequests([command.split(" "), ["ECHO", "end"]]));
  world.runUntil("the reply", () => client.isAnswered);
}

function connect(process) {
  const sendChunk = connectDirectly(process, (bytes) => {
    const text = Buffer.from(bytes).latin1Slice();
    if (/^-/m.test(text)) throw new Error(text.slice(text.search(/^-/m), 200));
    client.isAnswered = text.endsWith("end\r\n");
  });
  const client = {
    isAnswered: false,
    send(bytes) {
      client.isAnswered = false;
      sendChunk(Buffer.from(bytes));
    },
  };
  return client;
}
