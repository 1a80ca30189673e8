import { expect, test } from "bun:test";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { BatchBuilder } from "../../../src/state-machine/batch.ts";
import { BlockedRequests } from "../../../src/node/requests/blocked-requests.ts";
import { EntryRunner } from "../../../src/node/replica/entry-runner.ts";
import type { Request } from "../../../src/engine/requests/request.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import { commands, RecordingRequester } from "../recording-requester.ts";

const commandCount = 100;
const head = { index: 1, stampMs: 1_700_000_000_000, term: 1 };

/** Time goes on by a millisecond with every look at it. */
class BusyClock {
  #nowMs = 0;
  readonly monotonicMs = (): number => this.#nowMs++;
  readonly wallMs = (): number => head.stampMs;
}

function newRunner(machine: StateMachine, clock: BusyClock, body: Uint8Array): EntryRunner {
  return new EntryRunner({
    clock,
    stateMachine: machine,
    reads: { run: (request, nowMs) => machine.read(request, request.requester.reply, { nowMs }) },
    blocked: new BlockedRequests(clock, { add: () => undefined, isUnheard: () => false }),
    log: { body: () => body },
    forget: () => undefined,
    isLeading: () => true,
  });
}

test("an entry that takes long is applied in pieces, with the same state in the end by both ways", () => {
  const requester = new RecordingRequester();
  const requests: Request[] = [];
  const builder = new BatchBuilder(0);
  for (let count = 0; count < commandCount; count++) {
    const request = requester.request(`APPEND k ${count},`);
    requester.open.put(request, "batch");
    requests.push(request);
    builder.add(request);
  }
  const body = builder.record();
  const digests = ["requests", "body"].map((way) => {
    const clock = new BusyClock();
    const machine = new StateMachine(commands);
    const runner = newRunner(machine, clock, body);
    machine.beginEntry(head);
    const untilMs = clock.monotonicMs() + 7;
    let isDone = way === "body" ? runner.runBody(1, untilMs) : runner.runRequests(requests, untilMs);
    let pieces = 1;
    for (; !isDone; pieces++) {
      // Whoever looks at the state meanwhile must not take the entry for applied.
      expect([machine.isWithinEntry, machine.appliedIndex]).toEqual([true, 0]);
      isDone = runner.goOn(clock.monotonicMs() + 7);
    }
    expect([machine.isWithinEntry, machine.appliedIndex]).toEqual([false, 1]);
    expect(pieces).toBeGreaterThan(10);
    return stateDigest(machine.keyspace);
  });
  const whole = new StateMachine(commands);
  whole.beginEntry(head);
  whole.runBody(body);
  expect(digests).toEqual([stateDigest(whole.keyspace), stateDigest(whole.keyspace)]);
});
