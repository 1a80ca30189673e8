import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { type Call, nobody } from "../../src/engine/call.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { BatchBuilder } from "../../src/state-machine/batch.ts";
import { type EntryHead, StateMachine } from "../../src/state-machine/state-machine.ts";
import { noReply } from "../../src/resp/no-reply.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { commands, RecordingRequester } from "../node/recording-requester.ts";

const startMs = 1_700_000_000_000;
const requester = new RecordingRequester();

function newMachine(): StateMachine {
  return new StateMachine(commands);
}

function entryHead(index: number, stampMs: number): EntryHead {
  return { index, stampMs, term: 1 };
}

/** A line's command run as a leader runs it: decoded once, and reads between the writes. */
function runOnLeader(machine: StateMachine, line: string): void {
  const request = requester.request(line);
  if (request.isWrite) machine.run(request, noReply);
  else machine.read(request, noReply, { nowMs: startMs + 999 });
}

/** The same from the log: the writes alone, from their bytes. */
function runOnFollower(machine: StateMachine, lines: readonly string[]): void {
  const builder = new BatchBuilder(0);
  for (const line of lines)
    if (requester.request(line).isWrite) builder.add({ dbIndex: 0, args: line.split(" "), caller: nobody });
  machine.runBody(builder.record());
}

describe("StateMachine", () => {
  test("gives the same state by the leader's way and by the followers'", () => {
    const lines = [
      "SET a 1 PX 500",
      "SET short v PX 15",
      "GET a",
      "INCR a",
      "APPEND b xyz",
      "RANDOMKEY",
      "INCRBYFLOAT f 0.1",
      "SET c v",
      "RENAME c d",
      "COPY d e",
      "PEXPIRE b 900",
      "SCAN 0",
      "SETRANGE d 3 abc",
      "MSETNX n 1 a 2",
    ];
    const leader = newMachine();
    const follower = newMachine();
    const random = new SeededRandom(1);
    for (let index = 1; index <= 300; index++) {
      const entry = Array.from(
        { length: 1 + random.below(8) },
        () => lines[random.below(lines.length)] as string,
      );
      const stampMs = startMs + index * 10;
      leader.beginEntry(entryHead(index, stampMs));
      for (const line of entry) runOnLeader(leader, line);
      follower.beginEntry(entryHead(index, stampMs));
      runOnFollower(follower, entry);
      expect([index, stateDigest(leader.keyspace)]).toEqual([index, stateDigest(follower.keyspace)]);
    }
    expect(leader.keyspace.counters.expired).toBeGreaterThan(0);
  });

  test("frees the same keys by both ways when more are due than an entry frees at once", () => {
    const leader = newMachine();
    const follower = newMachine();
    const entries = [
      Array.from({ length: 1500 }, (_, index) => `SET k${index} v PX 10`),
      Array.from({ length: 100 }, (_, index) => `${index % 2 ? "GET" : "INCR"} n`),
    ];
    for (const [at, entry] of entries.entries()) {
      for (const machine of [leader, follower]) machine.beginEntry(entryHead(at + 1, startMs + at * 10));
      for (const line of entry) runOnLeader(leader, line);
      runOnFollower(follower, entry);
      expect(stateDigest(leader.keyspace)).toBe(stateDigest(follower.keyspace));
    }
    expect(leader.keyspace.counters.expired).toBe(1100);
  });

  test("draws the same random numbers for a logged command, whatever was read before it", () => {
    const drawn: number[] = [];
    const drawnByWrites: unknown[][] = [];
    const run = ({ random }: { random: { below(bound: number): number } }) =>
      void drawn.push(random.below(2 ** 53), random.below(2 ** 53));
    const callOf = (line: string): Call => {
      const { command, args, dbIndex, caller } = requester.request(line);
      return { command: { ...command, run }, args, dbIndex, caller };
    };
    const drawing = callOf("SET k v");
    const reading = callOf("GET k");
    for (const readsBefore of [0, 3]) {
      const machine = newMachine();
      machine.beginEntry(entryHead(1, startMs));
      for (let read = 0; read < readsBefore; read++) machine.read(reading, noReply, { nowMs: startMs });
      drawn.length = 0;
      machine.run(drawing, noReply);
      machine.read(reading, noReply, { nowMs: startMs });
      machine.run(drawing, noReply);
      drawnByWrites.push([drawn[0], drawn[1], drawn[4], drawn[5]]);
    }
    expect(drawnByWrites[0]).toEqual(drawnByWrites[1]);
    expect(new Set(drawnByWrites[0]).size).toBe(4);
  });

  test("applies entries in order, each once", () => {
    const machine = newMachine();
    machine.beginEntry(entryHead(1, startMs));
    expect(() => machine.beginEntry(entryHead(1, startMs))).toThrow("entries applied in order");
    expect(() => machine.beginEntry(entryHead(3, startMs))).toThrow("entries applied in order");
  });

  test("takes the time of a write from its entry, and that of a read from whoever asks", () => {
    const machine = newMachine();
    machine.beginEntry(entryHead(1, startMs));
    runOnLeader(machine, "SET k v PX 500");
    const reply = new ReplyBuffer();
    const request = requester.request("PTTL k");
    machine.read(request, reply, { nowMs: startMs + 200 });
    machine.read(request, reply, { nowMs: startMs - 3_600_000 });
    machine.run(request, reply);
    expect(Buffer.from(reply.takeAll()).toString()).toBe(":300\r\n:500\r\n:500\r\n");
  });

  test("stops at a logged command that it does not know", () => {
    const machine = newMachine();
    machine.beginEntry(entryHead(1, startMs));
    const builder = new BatchBuilder(0);
    builder.add({ dbIndex: 0, args: ["NOSUCH", "k"], caller: nobody });
    expect(() => machine.runBody(builder.record())).toThrow("the logged command NOSUCH known here");
  });
});
