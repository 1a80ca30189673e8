// One round of the load of leaks.ts. The data keep their size, but connections and the names of channels are new in every round.

import assert from "node:assert/strict";
import { plain } from "../../server/test-client.ts";
import { RespClient } from "../../support/resp-client.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

export const password = "benchmark-password";
const documentCount = 200;
const authorization = `Bearer ${password}`;

export interface Round {
  readonly node: VlotProcess;
  /** Of the node's HTTP API. */
  readonly url: string;
  readonly round: number;
  /** No two rounds with the same number run at the same time. */
  readonly client: number;
}

type Part = (connection: RespClient, round: Round) => Promise<void>;

export const parts: Readonly<Record<string, Part>> = {
  async scripts(connection, { client, round }) {
    const script = `redis.call('SET', KEYS[1], ARGV[1]) return redis.call('GET', KEYS[1]) -- ${round % 10}`;
    assert.equal(await connection.ask("EVAL", script, "1", `script:${client}`, `v${round}`), `v${round}`);
  },

  async watch(connection, { client, round }) {
    const key = `watched:${client}`;
    await connection.ask("WATCH", key, `missing:${round}`);
    const replies = await connection.askAll([["MULTI"], ["SET", key, `v${round}`, "EX", "1000"], ["EXEC"]]);
    assert.deepEqual(replies.at(-1), ["OK"]);
    // The connection ends with this one in force.
    await connection.ask("WATCH", key);
  },

  async index(connection, { round }) {
    const [, found] = await connection.askAll([
      documentOf(round),
      ["FT.SEARCH", "documents", `@group:{g${round % 10}} common`, "LIMIT", "0", "2"],
    ]);
    assert.equal(Array.isArray(found) && found[0], documentCount / 10);
  },

  async http(connection, { client, round, url }) {
    const commands = [
      ["SET", `http:${client}`, `v${round}`],
      ["GET", `http:${client}`],
    ];
    const response = await fetch(`${url}/${round % 3 === 0 ? "multi-exec" : "pipeline"}`, {
      method: "POST",
      headers: { authorization },
      body: JSON.stringify(commands),
      keepalive: false,
    });
    assert.deepEqual(await response.json(), [{ result: "OK" }, { result: `v${round}` }]);
    if (round % 5 === 0) await receiveEvent(connection, url, `events:${round}`);
  },

  async subscriptions(connection, { node, round }) {
    const channel = `channel:${round}`;
    const subscriber = await RespClient.connect(node.port, { password });
    await subscriber.ask(round % 3 === 0 ? "PSUBSCRIBE" : "SUBSCRIBE", channel);
    const [message] = await Promise.all([subscriber.next(), connection.ask("PUBLISH", channel, "hello")]);
    assert.match(String(plain(message)), /,hello$/);
    subscriber.close();
  },
};

export async function prepare(leader: VlotProcess): Promise<void> {
  const connection = await leader.connect();
  const schema = "SCHEMA text TEXT group TAG count NUMERIC".split(" ");
  assert.equal(await connection.ask("FT.CREATE", "documents", "PREFIX", "1", "document:", ...schema), "OK");
  await connection.askAll(Array.from({ length: documentCount }, (_, at) => documentOf(at)));
  connection.close();
}

/** Throws on a wrong reply. */
export async function runRound(round: Round, chosen: readonly Part[]): Promise<void> {
  const connection = await RespClient.connect(round.node.port, { password });
  for (const part of chosen) await part(connection, round);
  // A reset leaves no port in TIME_WAIT.
  if (round.round % 7 === 0) connection.hangUp();
  else connection.close();
}

function documentOf(round: number): string[] {
  const fields = ["text", `common word${round}`, "group", `g${round % 10}`, "count", String(round)];
  return ["HSET", `document:${round % documentCount}`, ...fields];
}

async function receiveEvent(connection: RespClient, url: string, channel: string): Promise<void> {
  const aborter = new AbortController();
  const response = await fetch(`${url}/subscribe/${channel}`, {
    headers: { authorization },
    signal: aborter.signal,
  });
  await connection.ask("PUBLISH", channel, "hello");
  let text = "";
  for await (const chunk of response.body!) {
    text += Buffer.from(chunk).toString();
    if (text.includes(",hello\n")) break;
  }
  aborter.abort();
  assert.match(text, /,hello\n/);
}
