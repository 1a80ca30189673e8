// What a backup does when it is sent elsewhere, and when connections and nodes fail under it.

import { afterEach, expect, test } from "bun:test";
import { DownloadError, downloadSnapshot } from "../../../src/cli/backup/snapshot-download.ts";
import { type Answering, FakeNode } from "../fake-node.ts";
import { long } from "../../support/long-tests.ts";

const nodes: FakeNode[] = [];
afterEach(() => {
  for (const node of nodes.splice(0)) node.stop();
});

function fakeNode(answer: Answering): FakeNode {
  const node = new FakeNode(answer);
  nodes.push(node);
  return node;
}

/** Answers as a leader that lends `text`. `fails` may end the connection, or give another answer. */
function lending(
  id: string,
  text: string,
  fails: (args: readonly string[]) => string | null | undefined,
): Answering {
  return (args) => {
    const failure = fails(args);
    if (failure !== undefined) return failure;
    const [, word, , offset = "", count = ""] = args;
    if (word === "CREATE") return `*4\r\n$1\r\n${id}\r\n:7\r\n:${text.length}\r\n:99\r\n`;
    if (word !== "READ") return "+OK\r\n";
    const piece = text.slice(Number(offset), Number(offset) + Number(count));
    return `$${piece.length}\r\n${piece}\r\n`;
  };
}

async function download(from: FakeNode): Promise<{ text: string; begun: number; index: number }> {
  let text = "";
  let begun = 0;
  const { index } = await downloadSnapshot({
    address: from.address,
    login: null,
    format: "snapshot",
    begin: () => {
      text = "";
      begun++;
    },
    receive: (bytes) => {
      text += Buffer.from(bytes).toString("latin1");
    },
    progress: () => undefined,
  });
  return { text, begun, index };
}

const data = Array.from({ length: 200_000 }, (_, at) => `${at},`).join("");
const notLent = "-ERR no exported snapshot has this id\r\n";

test("follows to the leader, and goes on from the byte at which the connection broke", async () => {
  let cuts = 0;
  const leader = fakeNode(
    lending("a", data, ([, word, , offset]) =>
      word === "READ" && offset === "524288" && cuts++ === 0 ? null : undefined,
    ),
  );
  const follower = fakeNode(() => `-MOVED 0 127.0.0.1:${leader.address.port}\r\n`);
  expect(await download(follower)).toEqual({ text: data, begun: 1, index: 7 });
  const reads = leader.asked.filter((line) => line.includes("READ"));
  expect(reads.filter((line) => line.includes(" 0 ")).length).toBe(1);
  expect(reads.filter((line) => line.includes(" 524288 ")).length).toBe(2);
  expect(leader.asked.at(-1)).toBe("RAFT.SNAPSHOT CLOSE a");
});

long(test)("begins anew at another node when the one that lends is gone", async () => {
  const other = fakeNode(lending("b", data, () => undefined));
  const info = `raft_state:up\r\nraft_node1:id=2,addr=127.0.0.1,port=${other.address.port}\r\n`;
  const first: FakeNode = fakeNode(
    lending("a", `old ${data}`, ([name, word, , offset]) => {
      if (name === "INFO") return `$${info.length}\r\n${info}\r\n`;
      if (word !== "READ" || offset === "0") return undefined;
      first.stop();
      return null;
    }),
  );
  expect(await download(first)).toEqual({ text: data, begun: 2, index: 7 });
});

test("has another snapshot made when the first is lent no more", async () => {
  let count = 0;
  const node = fakeNode(
    lending("a", data, ([, word]) => (word === "READ" && ++count === 3 ? notLent : undefined)),
  );
  expect(await download(node)).toEqual({ text: data, begun: 2, index: 7 });
});

test("waits for a leader, and gives up at once where waiting does not help", async () => {
  let refusals = 0;
  const node = fakeNode(
    lending("a", "x", ([, word]) =>
      word === "CREATE" && refusals++ < 2 ? "-CLUSTERDOWN No raft leader\r\n" : undefined,
    ),
  );
  expect((await download(node)).text).toBe("x");
  expect(refusals).toBe(3);
  for (const [answer, said] of [
    ["-ERR unknown command 'RAFT.SNAPSHOT'\r\n", "redis-cli --rdb"],
    ["-NOAUTH Authentication required.\r\n", "--password"],
    ["+OK\r\n", "is not a vlot node"],
  ] as const) {
    const failure = await download(fakeNode(() => answer)).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(DownloadError);
    expect(String(failure)).toContain(said);
  }
});
