// The order of replies on one connection, whatever is sent: some answers are written at once, others when the log has gone on, a
// key has come or time has passed, some of them within a transaction. An ECHO behind each command shows that none is missing.

import { expect } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import { sized } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";

const seed = Number(process.env["SEED"] ?? 1);

const lines = [
  "SET k v",
  "GET k",
  "INCR n",
  "PING",
  "NOSUCH",
  "GET",
  "RPUSH list x",
  "BLPOP list 0.01",
  "XREAD BLOCK 5 STREAMS s $",
  "WAIT 1 5",
  "WATCH k",
  "DEBUG SLEEP 0.001",
  "CLIENT UNBLOCK 9",
  "CLIENT PAUSE 2",
  "CLUSTER COUNTKEYSINSLOT 7",
  "PUBLISH channel message",
  "BGSAVE",
  "SELECT 1",
  "EVAL return{1,{2}} 0",
];

scenario(`every command has its reply in its place (SEED=${seed})`, async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--follower-proxy", "yes"] });
  const random = new SeededRandom(seed);
  const work: Promise<void>[] = [];
  for (let at = 0; at < 12; at++) {
    const client = await cluster.nodes[at % 3]?.connect();
    if (client !== undefined) work.push(checkOrder(client, new SeededRandom(random.below(2 ** 31))));
  }
  expect(work).toHaveLength(12);
  await Promise.all(work);
});

async function checkOrder(client: RespClient, random: SeededRandom): Promise<void> {
  const some = (): string[] => (lines[random.below(lines.length)] ?? "").split(" ");
  for (let round = 0; round < sized({ quick: 1, long: 3 }); round++) {
    const sent: string[][] = [];
    for (let at = 0; at < 30; at++) {
      if (random.below(3) > 0) sent.push(some());
      else sent.push(["MULTI"], ...Array.from({ length: random.below(6) }, some), ["EXEC"]);
      sent.push(["ECHO", `${round}.${at}`]);
    }
    const replies = await client.askAll(sent);
    const isEcho = (args: readonly string[]): boolean => args[0] === "ECHO";
    const echoes = replies.filter((_, at) => isEcho(sent[at] ?? []));
    expect(echoes).toEqual(sent.filter(isEcho).map(([, text]) => text));
  }
}
