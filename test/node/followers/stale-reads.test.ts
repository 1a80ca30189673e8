import { beforeEach, describe, expect, test } from "bun:test";
import { StaleReads } from "../../../src/node/followers/stale-reads.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import type { AppendEntries, Role } from "../../../src/raft/types.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { commands, RecordingRequester } from "../recording-requester.ts";

const stampMs = 1_000_000;

/** A follower whose entries are all of term 2, but those up to 2. */
class Follower {
  readonly machine = new StateMachine(commands);
  readonly raft = {
    role: "follower" as Role,
    currentTerm: 2,
    termAt: (index: number) => (index > 2 ? 2 : 1),
  };
  nowMs = 0;
  readonly reads = new StaleReads({
    raft: this.raft,
    clock: { monotonicMs: () => this.nowMs, wallMs: () => stampMs + this.nowMs },
    stateMachine: this.machine,
    ageMsMax: () => 100,
  });

  apply(line: string): void {
    this.machine.beginEntry({ index: this.machine.appliedIndex + 1, stampMs, term: 2 });
    this.machine.run(new RecordingRequester().request(line), noReply);
  }

  /** The leader says now that all up to `leaderCommit` is committed. */
  hear(leaderCommit: number, term = 2): void {
    const entries = { prevLogIndex: 0, prevLogTerm: 0, lastEntryIndex: 0, entries: [], round: 0 };
    const message: AppendEntries = { kind: "AppendEntries", from: 1, to: 2, term, leaderCommit, ...entries };
    this.reads.heard(message);
  }

  /** The answer, or null when the leader has to be asked. */
  read(line: string): string | null {
    const requester = new RecordingRequester();
    if (!this.reads.answer(requester.request(line))) return null;
    return Buffer.from(requester.reply.takeAll()).toString("latin1");
  }
}

describe("StaleReads", () => {
  let follower: Follower;
  beforeEach(() => {
    follower = new Follower();
    for (const line of ["SET a 1", "SET b 1", "SET a 2"]) follower.apply(line);
  });

  test("answers nothing before the leader has said what is committed", () => {
    expect(follower.read("GET a")).toBeNull();
    follower.hear(3);
    expect(follower.read("GET a")).toBe("$1\r\n2\r\n");
    follower.raft.role = "leader";
    expect(follower.read("GET a")).toBeNull();
  });

  test("counts the age from the last message whose entries are all applied", () => {
    follower.hear(3);
    follower.nowMs = 60;
    follower.hear(5);
    follower.nowMs = 90;
    follower.hear(6);
    expect(follower.read("GET a")).not.toBeNull();
    follower.nowMs = 100;
    expect(follower.read("GET a")).toBeNull();
    follower.apply("SET a 3");
    expect(follower.read("GET a")).toBeNull();
    follower.apply("SET a 4");
    expect(follower.read("GET a")).toBe("$1\r\n4\r\n");
    follower.nowMs = 160;
    expect(follower.read("GET a")).toBeNull();
  });

  test("does not believe a leader that has yet to commit in its term, nor one of a term before", () => {
    const behind = new Follower();
    behind.apply("SET a 1");
    behind.hear(1);
    expect(behind.read("GET a")).toBeNull();
    follower.hear(3, 1);
    expect(follower.read("GET a")).toBeNull();
  });

  test("shows no key whose deadline has passed, and leaves fields with one to the leader", () => {
    follower.apply("SET a 1 PX 50");
    follower.apply("HSET h f 1 g 2");
    follower.apply("HPEXPIRE h 50 FIELDS 1 f");
    follower.hear(6);
    expect([follower.read("GET a"), follower.read("HGET h f")]).toEqual(["$1\r\n1\r\n", "$1\r\n1\r\n"]);
    follower.nowMs = 50;
    expect(follower.read("GET a")).toBe("$-1\r\n");
    expect(follower.read("EXISTS a b")).toBe(":1\r\n");
    expect(follower.read("HGET h f")).toBeNull();
    expect(follower.read("GET b")).toBe("$1\r\n1\r\n");
  });
});
