// Commands that wait, as the state machine knows them: who is served, when it ends, and that all replicas do the same.

import { describe, expect, test } from "bun:test";
import { type Call, nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { type ExecutionEvents, noEvents } from "../../../src/engine/execution-events.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import type { Caller } from "../../../src/keyspace/waiters.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { ReplyRecorder, replyText } from "../reply-recorder.ts";

const table = new CommandTable(allCommands);
const startMs = 1_700_000_000_000;
/** As a leader logs commands that wait. */
const somebody: Caller = { user: "", noMemory: false, mayRunLong: false };

/** One replica; what becomes of waiting commands is in `ends`, in order. */
class Node {
  readonly ends: string[] = [];
  readonly #replies = new Map<number, ReplyRecorder>();
  readonly #names = new Map<number, string>();
  #index = 0;
  keyspace = new Keyspace(databaseCount);
  #execution = new Execution(this.keyspace, table, this.#events());

  /** Runs lines as an entry of their own. The answer to the last, or `waits`. */
  run(lines: string | readonly string[], { atMs = 0, term = 1, caller = somebody } = {}): string {
    this.#execution.beginEntry(++this.#index, startMs + atMs, term);
    let answer = "";
    for (const line of [lines].flat())
      answer = this.#one(line, (call, reply) => this.#execution.run({ ...call, caller }, reply));
    return answer;
  }

  /** As a read that no other node knows of. */
  read(line: string): string {
    return this.#one(line, (call, reply) => this.#execution.read(call, reply, { nowMs: startMs }));
  }

  #one(line: string, run: (call: Call, reply: ReplyRecorder) => number): string {
    const args = line.split(" ");
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") throw new Error(`no data command: ${line}`);
    const reply = new ReplyRecorder(2);
    const waiterId = run({ command: found.command, args, dbIndex: 0, caller: nobody }, reply);
    if (waiterId === 0) return replyText(reply.only, 2);
    this.#names.set(waiterId, line);
    return "waits";
  }

  /** As a node that has just loaded a snapshot of this one. */
  reload(): void {
    const keyspace = new Keyspace(databaseCount);
    const loader = snapshotLoader(keyspace);
    for (const chunk of keyspaceChunks(this.keyspace)) loader.load(chunk);
    loader.finish();
    expect(stateDigest(keyspace)).toBe(stateDigest(this.keyspace));
    this.keyspace = keyspace;
    this.#execution = new Execution(keyspace, table, this.#events());
  }

  #events(): ExecutionEvents {
    return {
      ...noEvents,
      waiting: {
        ...noEvents.waiting,
        replyTo: (id) => {
          const reply = new ReplyRecorder(2);
          this.#replies.set(id, reply);
          return this.#names.has(id) ? reply : noReply;
        },
        resolved: (id) => {
          const reply = this.#replies.get(id);
          this.ends.push(`${this.#names.get(id)}: ${reply === undefined ? "" : replyText(reply.only, 2)}`);
        },
        wallMs: () => 0,
        dropped: (id, args) => this.ends.push(`${this.#names.get(id)} dropped, again: ${args.join(" ")}`),
      },
    };
  }
}

describe("commands that wait", () => {
  test("are served in the order of arrival, by what one command brings, before the next one runs", () => {
    const node = new Node();
    for (const line of ["BLPOP a b 0", "BRPOP a 0", "BLMOVE a c LEFT LEFT 0", "BLPOP c 0"])
      expect(node.run(line)).toBe("waits");
    expect(node.run(["RPUSH a 1 2 3 4", "LLEN a"])).toBe("(integer) 1");
    expect(node.ends).toEqual([
      'BLPOP a b 0: 1) "a"\n2) "1"',
      'BRPOP a 0: 1) "a"\n2) "4"',
      'BLMOVE a c LEFT LEFT 0: "2"',
      'BLPOP c 0: 1) "c"\n2) "2"',
    ]);
    expect(node.keyspace.waiters.count).toBe(0);
  });

  test("take no notice of another type, and answer an error when a key beside holds one", () => {
    const node = new Node();
    node.run("BZPOPMIN z 0");
    node.run("SET s text");
    expect(node.run("BLPOP l 0")).toBe("waits");
    node.run(["RPUSH z 1", "SADD l 1"]);
    expect(node.ends).toEqual([]);
    node.run(["DEL l z", "ZADD z 1 m"]);
    expect(node.ends).toEqual(['BZPOPMIN z 0: 1) "z"\n2) "m"\n3) "1"']);
  });

  test("hear that a group is gone", () => {
    const node = new Node();
    node.run("XGROUP CREATE s g $ MKSTREAM");
    expect(node.run("XREADGROUP GROUP g c BLOCK 0 STREAMS s >")).toBe("waits");
    node.run("DEL s");
    expect(node.ends[0]).toContain("NOGROUP");
  });

  test("end with their time by the clock of the log, in its order", () => {
    const node = new Node();
    node.run("BLPOP a 0.2");
    node.run("BLPOP a 0.1");
    node.run("EXISTS a", { atMs: 99 });
    expect(node.ends).toEqual([]);
    node.run("RPUSH a 1", { atMs: 250 });
    expect(node.ends).toEqual(["BLPOP a 0.1: (nil)", "BLPOP a 0.2: (nil)"]);
    expect(node.run("LLEN a")).toBe("(integer) 1");
  });

  test("of an earlier term are dropped, and asked again for the rest of their time", () => {
    const node = new Node();
    node.run("BLPOP a 3");
    node.run("BLMPOP 2.5 1 a LEFT");
    node.run("EXISTS a", { atMs: 1000, term: 2 });
    expect(node.ends).toEqual([
      "BLPOP a 3 dropped, again: BLPOP a 2",
      "BLMPOP 2.5 1 a LEFT dropped, again: BLMPOP 1.5 1 a LEFT",
    ]);
    expect(node.run("RPUSH a 1")).toBe("(integer) 1");
    expect(node.keyspace.waiters.count).toBe(0);
  });

  test("are asked again when their leader has lost the way to who asked", () => {
    const node = new Node();
    node.run("BLPOP a 3");
    const [waiter] = node.keyspace.waiters.all();
    expect(node.run(`raft.unblock ${waiter?.id} drop`, { atMs: 1000 })).toBe("(integer) 1");
    expect(node.ends).toEqual(["BLPOP a 3 dropped, again: BLPOP a 2"]);
    expect(node.keyspace.waiters.count).toBe(0);
  });

  test("go on waiting after a snapshot, with all that belongs to them", () => {
    const node = new Node();
    const twin = new Node();
    for (const each of [node, twin]) {
      each.run("XGROUP CREATE s g $ MKSTREAM");
      each.run("BLPOP a b 0");
      each.run("BZMPOP 9 2 y z MAX COUNT 2");
      each.run("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
    }
    node.reload();
    for (const each of [node, twin]) {
      each.run(["ZADD z 1 m 2 n 3 o", "XADD s 5-5 f v", "RPUSH b x y"]);
      expect(each.ends).toHaveLength(3);
    }
    expect(node.ends).toEqual(twin.ends);
    expect(stateDigest(node.keyspace)).toBe(stateDigest(twin.keyspace));
  });

  test("change nothing for others when they are reads of one node", () => {
    const node = new Node();
    const twin = new Node();
    for (const each of [node, twin]) {
      // To the group the stream looks as if there were something to read.
      each.run(["XADD s 1-1 f v", "XGROUP CREATE s g 0", "XDEL s 1-1"]);
      each.run("SADD set 1 2 3 4 5 6 7 8");
    }
    expect(node.read("XREAD BLOCK 0 STREAMS s $")).toBe("waits");
    for (const each of [node, twin]) {
      // The new consumer changes the stream, which the reader of one node hears of; both answer alike all the same.
      each.run(["XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "SPOP set 4", "BLPOP l 0"]);
      each.run("XADD s 2-2 f v");
    }
    expect(stateDigest(node.keyspace)).toBe(stateDigest(twin.keyspace));
    expect(node.ends.toSorted()).toEqual([expect.stringContaining("XREAD BLOCK"), ...twin.ends]);
  });

  test("are not tried for what is another's", () => {
    const node = new Node();
    node.run("XGROUP CREATE s g $ MKSTREAM");
    for (const name of ["a", "b", "c"]) node.run(`XREADGROUP GROUP g ${name} BLOCK 0 STREAMS s >`);
    node.run("XADD s 1-1 f v", { atMs: 1000 });
    expect(node.ends).toEqual([expect.stringContaining("GROUP g a")]);
    node.run("XACK s g 1-1", { atMs: 2000 });
    // Whoever is tried is seen by its group.
    expect(node.run("XINFO CONSUMERS s g", { atMs: 2000 }).match(/"idle"\n *\d+\) \S+ \d+/g)).toEqual([
      expect.stringContaining("1000"),
      expect.stringContaining("2000"),
      expect.stringContaining("2000"),
    ]);
  });

  test("answer at once in a group where the log is that of builds which knew no waiting", () => {
    const node = new Node();
    node.run("XGROUP CREATE s g $ MKSTREAM");
    expect(node.run("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", { caller: nobody })).toBe("(nil)");
    expect(node.keyspace.waiters.count).toBe(0);
  });

  test("do not wait within a transaction", () => {
    const node = new Node();
    expect(node.run("raft.exec 0 0 3 BLPOP a 0 0 3 RPUSH a 1 0 3 BLPOP a 0")).toBe(
      '1) (nil)\n2) (integer) 1\n3) 1) "a"\n   2) "1"',
    );
  });
});

describe("XREADGROUP with CLAIM and BLOCK", () => {
  const waiting = "XREADGROUP GROUP g b CLAIM 100 BLOCK 1000 STREAMS s >";

  /** Consumer `a` has got the entry 1-0 at time 0. */
  function withPendingEntry(): Node {
    const node = new Node();
    node.run(["XADD s 1-0 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g a STREAMS s >"]);
    return node;
  }

  test("is served when an entry has been idle long enough, also after a snapshot, and the next one waits its turn", () => {
    const node = withPendingEntry();
    expect(node.run([waiting, waiting.replace(" b ", " c ")], { atMs: 10 })).toBe("waits");
    node.reload();
    expect(node.keyspace.waiters.nextDeadlineMs).toBe(startMs + 100);
    node.run([], { atMs: 99 });
    expect(node.ends).toEqual([]);
    node.run([], { atMs: 105 });
    expect(node.ends).toEqual([expect.stringMatching(/ g b .*"1-0".*\(integer\) 105.*\(integer\) 1$/s)]);
    expect(node.keyspace.waiters.nextDeadlineMs).toBe(startMs + 205);
  });

  test("is served at once by XNACK", () => {
    const node = withPendingEntry();
    node.run([waiting, "XNACK s g FAIL IDS 1 1-0"]);
    expect(node.ends).toEqual([expect.stringContaining('"1-0"')]);
  });

  test("learns of an entry that another consumer gets while it waits", () => {
    const node = withPendingEntry();
    node.run(["XACK s g 1-0", "XREADGROUP GROUP g a BLOCK 0 STREAMS s >", waiting]);
    expect(node.keyspace.waiters.nextDeadlineMs).toBe(startMs + 1000);
    node.run("XADD s 2-0 f v", { atMs: 50 });
    expect([node.ends.length, node.keyspace.waiters.nextDeadlineMs]).toEqual([1, startMs + 150]);
  });

  test.each(["XACK s g 1-0", "XDEL s 1-0"])("times out as usual after %s", (line) => {
    const node = withPendingEntry();
    node.run([waiting, line]);
    node.run([], { atMs: 100 });
    expect([node.ends, node.keyspace.waiters.nextDeadlineMs]).toEqual([[], startMs + 1000]);
    node.run([], { atMs: 1000 });
    expect(node.ends).toEqual([`${waiting}: (nil)`]);
  });
});
