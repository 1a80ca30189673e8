// The administration commands that come from Valkey, in the built executable against Valkey 9.1 as a cluster of one node.

import { expect } from "bun:test";
import { splitArguments } from "../../../src/base/split-arguments.ts";
import { elementsOf } from "../../differential/comparison/reply-text.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { scenario } from "../../support/scenario.ts";

/** Between bars. The connection that sends them is named `one`; `two` is in database 1, subscribed, and has a library and a capability. */
const calls = `
  FLUSHALL | SET a 1 | SET {06S}x 1 | RPUSH {06S}y 1 | SELECT 1 | SET a 1 | SELECT 0

  SCRIPT SHOW abc | SCRIPT LOAD "return 1" | SCRIPT SHOW E0E1F9FABFC9D4800C877A703B823AC0578FF8DB | SCRIPT SHOW | SCRIPT FLUSH
  SCRIPT SHOW e0e1f9fabfc9d4800c877a703b823ac0578ff8db | CLIENT CAPA | CLIENT CAPA unknown

  CLIENT LIST NAME two | CLIENT LIST NAME "" | CLIENT LIST NAME one SKIPME yes | CLIENT LIST NAME one SKIPME no | CLIENT LIST SKIPME x
  CLIENT LIST LIB-NAME lib | CLIENT LIST LIB-VER 1 DB 1 | CLIENT LIST LIB-VER 1 DB 0 | CLIENT LIST NOT-LIB-NAME lib | CLIENT LIST NOT-LIB-VER 2
  CLIENT LIST CAPA r | CLIENT LIST NOT-CAPA r | CLIENT LIST CAPA x | CLIENT LIST NOT-CAPA x | CLIENT LIST NOT-NAME one
  CLIENT LIST FLAGS P | CLIENT LIST FLAGS Pb | CLIENT LIST NOT-FLAGS Pb | CLIENT LIST FLAGS Q | CLIENT LIST NOT-FLAGS Q
  CLIENT LIST TYPE pubsub USER default | CLIENT LIST NOT-TYPE pubsub | CLIENT LIST TYPE primary | CLIENT LIST NOT-TYPE x
  CLIENT LIST USER none | CLIENT LIST NOT-USER default | CLIENT LIST NOT-ID 99998 99999 NOT-DB 0 | CLIENT LIST ID 99999 TYPE normal
  CLIENT LIST DB x | CLIENT LIST NOT-DB 16 | CLIENT LIST DB -1 | CLIENT LIST IP 10.0.0.1 | CLIENT LIST NOT-IP 10.0.0.1 NOT-ADDR a NOT-LADDR a
  CLIENT LIST MAXAGE 9999 | CLIENT LIST MAXAGE 0 | CLIENT LIST MAXAGE x | CLIENT LIST IDLE 9999 | CLIENT LIST IDLE -1 | CLIENT LIST IDLE x
  CLIENT LIST NAME | CLIENT LIST NOT-IDLE 1 | CLIENT KILL NOT-ID 0 | CLIENT KILL ID 99998 99999 | CLIENT KILL MAXAGE 9999 | CLIENT KILL NAME one
  CLIENT KILL LIB-NAME lib NOT-DB 1 | CLIENT KILL LIB-NAME lib DB 1 | CLIENT LIST NAME two

  CLUSTERSCAN 0 | CLUSTERSCAN 0 SLOT 15495 | CLUSTERSCAN 0 MATCH {a}* | CLUSTERSCAN 0 MATCH a | CLUSTERSCAN 0 MATCH *{a}
  CLUSTERSCAN 0-{06S}-0 TYPE list | CLUSTERSCAN 0-{06S}-0 MATCH *x | CLUSTERSCAN 0-{06S}-0 SLOT 0 TYPE string | CLUSTERSCAN 0-{Qi}-0
  CLUSTERSCAN other-{a}-5 | CLUSTERSCAN 0-{06S}-0 MATCH {a}* | CLUSTERSCAN 0-{a}-0 MATCH {06S}* | CLUSTERSCAN 0 SLOT 0 MATCH {a}*
  CLUSTERSCAN | CLUSTERSCAN x | CLUSTERSCAN 00 | CLUSTERSCAN 0-{a} | CLUSTERSCAN 0-{a}-x | CLUSTERSCAN x y | CLUSTERSCAN 0-{a}-0 SLOT 1
  CLUSTERSCAN 0 SLOT 16384 | CLUSTERSCAN 0 SLOT x | CLUSTERSCAN 0 SLOT 1 SLOT 1 | CLUSTERSCAN 0 COUNT 0 | CLUSTERSCAN 0 COUNT x
  CLUSTERSCAN 0 TYPE none | CLUSTERSCAN 0 NOVALUES | CLUSTERSCAN 0 NOSCORES | CLUSTERSCAN 0 MATCH

  CLUSTER SLOT-STATS SLOTSRANGE 0 2 | CLUSTER SLOT-STATS ORDERBY key-count LIMIT 4 | CLUSTER SLOT-STATS ORDERBY KEY-COUNT ASC LIMIT 3
  CLUSTER SLOT-STATS SLOTSRANGE 1 0 | CLUSTER SLOT-STATS SLOTSRANGE 0 16384 | CLUSTER SLOT-STATS SLOTSRANGE 0 | CLUSTER SLOT-STATS x y
  CLUSTER SLOT-STATS ORDERBY cpu-usec | CLUSTER SLOT-STATS ORDERBY key-count LIMIT 0 | CLUSTER SLOT-STATS ORDERBY key-count LIMIT
  CLUSTER SLOT-STATS ORDERBY key-count LIMIT 1 LIMIT 1 | CLUSTER SLOT-STATS ORDERBY key-count ASC DESC | CLUSTER SLOT-STATS
  CONFIG SET cluster-slot-stats-enabled yes | SET a 0123456789 | GET a | LRANGE {06S}y 0 -1 | PING
  CLUSTER SLOT-STATS ORDERBY network-bytes-in LIMIT 3 | CONFIG RESETSTAT | CLUSTER SLOT-STATS ORDERBY cpu-usec LIMIT 1
  CONFIG SET cluster-slot-stats-enabled no

  COMMANDLOG | COMMANDLOG GET 1 | COMMANDLOG GET 1 x | COMMANDLOG GET -2 slow | COMMANDLOG GET x slow | COMMANDLOG LEN x | COMMANDLOG RESET x
  CONFIG SET commandlog-execution-slower-than -1 | COMMANDLOG RESET slow | COMMANDLOG GET -1 SLOW
  CONFIG SET commandlog-request-larger-than 200 commandlog-reply-larger-than 158 commandlog-large-request-max-len 2
  SET a ${"v".repeat(149)} | GET a | SET a ${"v".repeat(150)} | GET a | COMMANDLOG LEN large-request | COMMANDLOG GET 5 large-reply
  SET a ${"v".repeat(200)} | SET b ${"v".repeat(201)} | RPUSH c ${"e ".repeat(40)} | COMMANDLOG GET -1 large-request
  CONFIG SET commandlog-request-larger-than -1 commandlog-reply-larger-than -1 | COMMANDLOG RESET large-request | COMMANDLOG RESET large-reply
  SET a ${"v".repeat(200)} | GET a | COMMANDLOG LEN large-request | COMMANDLOG LEN large-reply | CONFIG SET commandlog-reply-larger-than -2
`
  .split(/[|\n]/)
  .map((line) => line.trim())
  .filter((line) => line !== "");

const second = [
  "CLIENT SETNAME two",
  "CLIENT SETINFO LIB-NAME lib",
  "CLIENT SETINFO LIB-VER 1",
  "CLIENT CAPA x REDIRECT",
  "SELECT 1",
  "SUBSCRIBE c",
];

/** Of clients only their names; without times and addresses. */
function comparable(line: string, reply: string): string {
  if (line.startsWith("CLIENT LIST") && !reply.startsWith("-"))
    return `${reply[0]} ${reply.match(/ name=(one|two)/g)}`;
  if (line.startsWith("CLUSTER SLOT-STATS")) return reply.replace(/(cpu-usec\r\n:)[1-9]\d*/g, "$1some");
  if (!line.startsWith("COMMANDLOG GET") || reply.startsWith("-")) return reply;
  // The IDs count on from the first run.
  const entries = elementsOf(reply)!.map((entry) => elementsOf(entry)!);
  return entries.map(([, , size, args, , name]) => `${size}${args}${name}`).join();
}

async function repliesOf(connect: () => Promise<SocketTarget>, protocol: string): Promise<string[]> {
  const [one, two] = [await connect(), await connect()];
  await two.exchange(second.map((line) => line.split(" ")));
  await one.exchange([["HELLO", protocol, "SETNAME", "one"]]);
  const replies = await one.exchange(calls.map((line) => splitArguments(line)!));
  await Promise.all([one.close(), two.close()]);
  return calls.map((line, at) => `${line.slice(0, 80)}: ${comparable(line, replies[at]!)}`);
}

/** Valkey accepts commands two seconds after it has got its slots. */
async function giveAllSlots(path: string): Promise<void> {
  const valkey = await SocketTarget.connect("valkey", { path });
  await valkey.exchange([["CLUSTER", "ADDSLOTSRANGE", "0", "16383"]]);
  while (!(await valkey.exchange([["CLUSTER", "INFO"]]))[0]!.includes("cluster_state:ok"))
    await Bun.sleep(50);
  await valkey.close();
}

const clusterArgs = [
  "--cluster-enabled",
  "yes",
  "--cluster-databases",
  "16",
  "--cluster-port",
  String(freePorts(1)[0]),
];

withRedis(
  "administration commands",
  (valkey) => {
    scenario("answer as Valkey does, in RESP2 and RESP3", async (place) => {
      const path = valkey().socketPath;
      const [cluster] = await Promise.all([Cluster.form(place, 1), giveAllSlots(path)]);
      const address = { host: "127.0.0.1", port: cluster.ports[0]! } as const;
      for (const protocol of ["2", "3"]) {
        const ours = await repliesOf(() => SocketTarget.connect("vlot", address), protocol);
        expect(ours).toEqual(await repliesOf(() => SocketTarget.connect("valkey", { path }), protocol));
      }
    });
  },
  { release: "valkey-9.1", args: [...clusterArgs, "--bind", "127.0.0.1"] },
);
