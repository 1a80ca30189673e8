import { describe, expect, test } from "bun:test";
import { byteStringOf, bytesOf } from "../../../src/base/byte-strings.ts";
import { ReplicaConversation, type StreamPlace } from "../../../src/cli/import/replica-conversation.ts";
import type { Credentials } from "../../../src/peer/hello.ts";

const mark = "0123456789abcdef".repeat(3).slice(0, 40);
const sync = ["PING", "REPLCONF", "REPLCONF", "REPLCONF", "REPLCONF", "PSYNC"];
const untilSync = [
  "+PONG\r\n",
  "+OK\r\n",
  "+OK\r\n",
  "-ERR Unrecognized REPLCONF option: rdb-only\r\n",
  "+OK\r\n",
];

interface Outcome {
  /** The names of the commands that were sent. */
  readonly sent: readonly string[];
  readonly file: string;
  readonly isComplete: boolean;
  readonly totalBytes: number | null;
}

/** A server that says `answers`, cut into chunks of `chunkBytes`, whatever it is asked. */
function outcomeOf(answers: readonly string[], login: Credentials | null = null, chunkBytes = 1e9): Outcome {
  const sent: string[] = [];
  let file = "";
  const conversation = new ReplicaConversation(login, {
    send: (bytes) => sent.push(/\$\d+\r\n(\w+)/.exec(byteStringOf(bytes))?.[1] ?? ""),
    receive: (chunk) => void (file += byteStringOf(chunk)),
  });
  conversation.start();
  const bytes = bytesOf(answers.join(""));
  for (let at = 0; at < bytes.length; at += chunkBytes)
    conversation.take(bytes.subarray(at, at + chunkBytes));
  return { sent, file, isComplete: conversation.isComplete, totalBytes: conversation.totalBytes };
}

describe("ReplicaConversation", () => {
  test.each([1, 7, 50, 1e9])("takes a file of known size, in chunks of %d bytes", (chunkBytes) => {
    const answers = [
      ...untilSync,
      "\n\n+FULLRESYNC id 1\r\n",
      "\n$8\r\n",
      "REDIS\r\n$",
      "*1\r\n$4\r\nPING\r\n",
    ];
    const outcome = outcomeOf(answers, null, chunkBytes);
    expect(outcome).toEqual({ sent: sync, file: "REDIS\r\n$", isComplete: true, totalBytes: 8 });
  });

  test.each([1, 7, 41, 1e9])("takes a file that is made on the way, in chunks of %d bytes", (chunkBytes) => {
    const file = `REDIS${mark.slice(0, 39)}${"x".repeat(100)}`;
    const answers = [...untilSync, "+FULLRESYNC id 1\r\n", `$EOF:${mark}\r\n`, file, mark];
    const outcome = outcomeOf(answers, null, chunkBytes);
    expect(outcome).toEqual({ sent: sync, file, isComplete: true, totalBytes: null });
  });

  test("is not complete before the last byte", () => {
    expect(outcomeOf([...untilSync, "+FULLRESYNC id 1\r\n$8\r\nREDIS"]).isComplete).toBe(false);
    const half = [...untilSync, `+FULLRESYNC id 1\r\n$EOF:${mark}\r\nREDIS`, mark.slice(0, 39)];
    expect(outcomeOf(half)).toMatchObject({ isComplete: false });
  });

  test.each(["ERR unknown command", "NOPERM", "ERR not allowed"])("asks with SYNC after %s", (error) => {
    const answers = [...untilSync, `-${error} 'PSYNC'\r\n`, "$2\r\nhi"];
    expect(outcomeOf(answers)).toMatchObject({ sent: [...sync, "SYNC"], file: "hi", isComplete: true });
  });

  const id = "0123456789".repeat(4);
  const ping = "*1\r\n$4\r\nPING\r\n";
  const untilFollow = untilSync.filter((line) => !line.includes("rdb-only"));

  /** As `outcomeOf`, for somebody who wants the commands too. */
  function followed(answers: readonly string[], from: StreamPlace | null, chunkBytes: number) {
    const events: unknown[] = [];
    const sent: string[] = [];
    let [file, commands] = ["", ""];
    const conversation = new ReplicaConversation(
      null,
      {
        send: (bytes) => sent.push(byteStringOf(bytes)),
        receive: (chunk) => void (file += byteStringOf(chunk)),
      },
      {
        from,
        begin: (place, isWhole) => events.push(place, isWhole),
        ready: () => events.push(`ready after ${file.length} bytes`),
        take: (chunk) => void (commands += byteStringOf(chunk)),
      },
    );
    conversation.start();
    const bytes = bytesOf(answers.join(""));
    for (let at = 0; at < bytes.length; at += chunkBytes)
      conversation.take(bytes.subarray(at, at + chunkBytes));
    return { events, file, commands, last: sent.at(-1)?.replaceAll("\r\n", " ") };
  }

  test.each([1, 7, 1e9])("goes on with the commands behind the file, in chunks of %d bytes", (chunkBytes) => {
    const answers = [...untilFollow, `+FULLRESYNC ${id} 14\r\n`, "$5\r\nREDIS", ping, ping];
    expect(followed(answers, null, chunkBytes)).toEqual({
      events: [{ id, offset: 14 }, true, "ready after 5 bytes"],
      file: "REDIS",
      commands: ping + ping,
      last: "*3 $5 PSYNC $1 ? $2 -1 ",
    });
  });

  test.each([1, 7, 1e9])("goes on where it was, in chunks of %d bytes", (chunkBytes) => {
    const later = id.replaceAll("0", "f");
    const answers = [...untilFollow, `+CONTINUE ${later}\r\n`, ping];
    expect(followed(answers, { id, offset: 99 }, chunkBytes)).toEqual({
      events: [{ id: later, offset: 99 }, false, "ready after 0 bytes"],
      file: "",
      commands: ping,
      last: `*3 $5 PSYNC $40 ${id} $3 100 `,
    });
  });

  test("logs in first", () => {
    const login = { user: "someone", password: "secret" };
    expect(outcomeOf(["+OK\r\n"], login).sent).toEqual(["AUTH", "PING"]);
  });

  test.each([
    [
      ["-NOAUTH Authentication required.\r\n"],
      "it refused PING: NOAUTH Authentication required. Give a password",
    ],
    [["-LOADING Redis is loading\r\n"], "try again when it is ready"],
    [["-MASTERDOWN Link with MASTER is down\r\n"], "import from the master"],
    [
      [...untilSync, "-NOMASTERLINK Can't SYNC\r\n"],
      "it refused PSYNC: NOMASTERLINK Can't SYNC. The source is a replica",
    ],
    [[...untilSync, "-NOPERM no psync\r\n-NOPERM no sync\r\n"], "it refused PSYNC and SYNC: NOPERM no sync"],
    [[...untilSync, "-ERR unknown command\r\n-LOADING\r\n"], "it refused SYNC: LOADING"],
    [["HTTP/1.1 400 Bad Request\r\n"], "it answered PING with 'HTTP/1.1 400 Bad Request'"],
    [[...untilSync, "+CONTINUE\r\n"], "it answered PSYNC with '+CONTINUE'"],
    [[...untilSync, "+FULLRESYNC id 1\r\n$-1\r\n"], "it answered PSYNC with '$-1'"],
    [["x".repeat(100_000)], "it answered PING with 'xxx"],
  ])("says what the matter is: %j", (answers, text) => {
    expect(() => outcomeOf(answers)).toThrow(text);
  });
});
