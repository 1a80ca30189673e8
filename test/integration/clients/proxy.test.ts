// follower-proxy on the built executable: any node serves any client, and no client can tell which it talks to.

import { describe, expect } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { plain } from "../../server/test-client.ts";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { checkOrder, CommandModel } from "../../support/command-model.ts";
import { sized } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const proxied = new SharedCluster(3, { flags: ["--follower-proxy", "yes"] });
const seed = Number(process.env["SEED"] ?? 1);

/** Of each of the many clients. */
const pipelines = 8;

/** Commands of clients that a follower has passed on or answered. */
async function taken(node: VlotProcess): Promise<number> {
  const info = await node.info();
  return Number(info?.get("proxy_reqs")) + Number(info?.get("proxy_answered_reads"));
}

async function answeredReads({ nodes }: Cluster): Promise<number> {
  const counts = await Promise.all(nodes.map((node) => node.field("proxy_answered_reads")));
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

describe("with follower-proxy", () => {
  scenario("replies keep their RESP3 types on every node, and their RESP2 forms", async (place) => {
    const cluster = await proxied.lend(place);
    const leader = await cluster.leader();
    await leader.ask("MSET", "a", "ohmytext", "b", "mynewtext", "n", "5");
    const commands = [
      ["LCS", "a", "b", "IDX", "MINMATCHLEN", "4", "WITHMATCHLEN"],
      ["GET", "nothing"],
      ["MGET", "a", "nothing", "b"],
      ["INCRBYFLOAT", "f", "0"],
      ["INCR", "a"],
      ["SCAN", "0", "MATCH", "none"],
      ["OBJECT", "ENCODING", "n"],
      ["SET", "a", "x", "BAD"],
      ["GET"],
      ["NOSUCH", "a"],
    ];
    for (const protocol of ["2", "3"]) {
      const replies: ReplyValue[][] = [];
      for (const node of cluster.nodes) {
        const client = await node.connect();
        expect(await client.ask("HELLO", protocol)).not.toBeNull();
        replies.push(await client.pipeline(commands));
      }
      expect(replies[0]?.[0]?.kind).toBe(protocol === "2" ? "array" : "map");
      expect(replies[1]).toEqual(replies[0] ?? []);
      expect(replies[2]).toEqual(replies[0] ?? []);
    }
  });

  scenario(`many clients at once get their own replies in their own order (SEED=${seed})`, async (place) => {
    const cluster = await proxied.lend(place);
    const leader = await cluster.leader();
    const followers = cluster.others(leader);
    const before = await Promise.all(followers.map(taken));
    const random = new SeededRandom(seed);
    const work: Promise<void>[] = [];
    for (let at = 0; at < 30; at++) {
      const node = cluster.nodes[at % 3];
      const client = await node?.connect();
      if (client === undefined) throw new Error("three nodes");
      const model = new CommandModel(`c${at}`, new SeededRandom(random.below(2 ** 31)));
      work.push(checkOrder(client, model, pipelines));
    }
    await Promise.all(work);
    // The followers have passed on what they were sent or answered it themselves, and nothing is left over.
    for (const [at, node] of followers.entries()) {
      expect((await taken(node)) - (before[at] ?? 0)).toBeGreaterThanOrEqual(10 * pipelines * 40);
      expect(await node.field("proxy_outstanding_reqs")).toBe("0");
      expect(await node.field("proxy_failed_responses")).toBe("0");
    }
  });

  scenario("what a client wrote through one node it reads through any other", async (place) => {
    const cluster = await proxied.lend(place);
    const clients = await Promise.all(cluster.nodes.map((node) => node.connect()));
    const before = await answeredReads(cluster);
    for (let round = 0; round < 40; round++) {
      expect(await clients[round % 3]?.ask("SET", "k", String(round))).toBe("OK");
      const found = await Promise.all(clients.map((client) => client.ask("GET", "k")));
      expect(found).toEqual([String(round), String(round), String(round)]);
    }
    // The followers have read for themselves, but for moments in which a busy machine let them lag.
    expect(await answeredReads(cluster)).toBeGreaterThan(before);
  });

  scenario("commands are held rather than refused while a leader is elected", async (place) => {
    const cluster = await proxied.lend(place);
    const leader = await cluster.leader();
    const client = await cluster.others(leader)[0]!.connect();
    expect(await client.ask("SET", "k", "before")).toBe("OK");
    await leader.kill();
    // Sent at once, and sent while there is no leader.
    const replies = await Promise.all([
      client.ask("GET", "k"),
      client.ask("SET", "k", "after"),
      client.ask("GET", "k"),
    ]);
    expect(replies).toEqual(["before", "OK", "after"]);
  });

  for (const ending of sized({ quick: ["killed"], long: ["killed", "stopped", "made to hand over"] })) {
    scenario(
      `a leader ${ending} amid proxied writes: each is done once, and answered as if nothing had happened`,
      async (place) => {
        const cluster = await proxied.lend(place);
        const leader = await cluster.leader();
        const survivors = cluster.others(leader);
        const clients = await Promise.all([...survivors, ...survivors].map((node) => node.connect()));
        const begun = Number(await leader.field("commit_index"));
        let isOver = false;
        const written = clients.map((client, at) => appendUntil(client, `log:${at}`, () => isOver));
        await until("writes flow", async () => Number(await leader.field("commit_index")) > begun + 60);
        if (ending === "killed") await leader.kill();
        else if (ending === "stopped") expect(await leader.stop()).toBe(0);
        else expect(await leader.ask("RAFT.TRANSFER_LEADER")).toBe("OK");
        const successor = await leaderAmong(survivors);
        const reached = Number(await successor.field("commit_index"));
        await until(
          "writes flow again",
          async () => Number(await successor.field("commit_index")) > reached + 60,
        );
        isOver = true;
        for (const [at, answers] of (await Promise.all(written)).entries()) {
          checkAppended(String(await successor.ask("GET", `log:${at}`)), answers);
        }
      },
    );
  }
});

interface Answer {
  readonly token: string;
  readonly reply: ReplyValue;
}

/** Appends tokens in pipelines, and reads between them, until told to end; it pauses, as the values grow with each. */
async function appendUntil(client: RespClient, key: string, isOver: () => boolean): Promise<Answer[]> {
  const answers: Answer[] = [];
  let next = 0;
  while (!isOver()) {
    const tokens = Array.from({ length: 5 }, () => `<${next++}>`);
    const commands = tokens.flatMap((token) => [
      ["APPEND", key, token],
      ["GET", key],
    ]);
    const replies = await client.pipeline(commands);
    for (const [at, token] of tokens.entries()) {
      const reply = replies[2 * at];
      const read = replies[2 * at + 1];
      if (reply === undefined || read === undefined) throw new Error("a reply to each command");
      answers.push({ token, reply });
      expect(String(plain(read)).slice(-token.length)).toBe(token);
    }
    await Bun.sleep(20);
  }
  return answers;
}

function checkAppended(value: string, answers: readonly Answer[]): void {
  // Every one has an answer, the length that it made, and stands there once, in the order of sending.
  const lengths = answers.map(({ reply }) => plain(reply));
  let length = 0;
  expect(lengths).toEqual(answers.map(({ token }) => (length += token.length)));
  expect(value).toBe(answers.map(({ token }) => token).join(""));
}
