import { expect, test } from "bun:test";
import { HardStateWriter } from "../../../src/node/replica/hard-state-writer.ts";
import { HardStateFile } from "../../../src/storage/notes/hard-state.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";

const owner = { clusterId: "0123456789abcdef0123456789abcdef", nodeId: 1 };

function newWriter() {
  const disk = new MemoryDisk();
  disk.makeDirectory("data");
  HardStateFile.create(disk, "data/hard-state", owner);
  const sent = [];
  const errors = [];
  const writer = new HardStateWriter({
    clock: { monotonicMs: () => 0 },
    hardState: HardStateFile.open(disk, "data/hard-state", owner),
    send: (message) => sent.push(message),
    saved: (error) => error !== null && errors.push(error.code),
  });
  const store = (hardState, entries = []) => writer.store({ hardState, snapshot: null, entries });
  return { disk, sent, errors, writer, store };
}

function vote(term) {
  return { kind: "RequestVoteResponse", term, voteGranted: true };
}

test("each message waits for the save before it, and for no later one", () => {
  const { disk, sent, writer, store } = newWriter();
  for (const term of [1, 2]) {
    store({ currentTerm: term, votedFor: 2 });
    writer.send(vote(term));
  }
  expect([sent, writer.durableTerm]).toEqual([[], 0]);
  disk.completeSyncs();
  expect([sent, writer.durableTerm, writer.isSavingVote]).toEqual([[vote(1)], 1, true]);
  disk.completeSyncs();
  expect([sent, writer.durableTerm, writer.isSavingVote]).toEqual([[vote(1), vote(2)], 2, false]);
});

test("a vote whose sync fails never leaves", () => {
  const { disk, sent, errors, writer, store } = newWriter();
  store({ currentTerm: 1, votedFor: 2 });
  writer.send(vote(1));
  disk.failNextSync("EIO");
  disk.completeAllSyncs();
  expect([sent, errors]).toEqual([[], ["EIO"]]);
});

test("entries of a term that is not durable make the save synchronous", () => {
  const { disk, sent, writer, store } = newWriter();
  store({ currentTerm: 1, votedFor: 2 });
  writer.send(vote(1));
  store(null, [{ term: 1 }]);
  expect([sent, writer.durableTerm]).toEqual([[vote(1)], 1]);
  disk.completeAllSyncs();
  expect(sent).toEqual([vote(1)]);
});

test("a lease grant waits for its sync, and the rest of the acknowledgement does not", () => {
  const { disk, sent, writer, store } = newWriter();
  const acknowledgement = { kind: "AppendEntriesResponse", matchIndex: 7 };
  store({ currentTerm: 0, votedFor: 0, promisedMs: 25 });
  writer.send({ ...acknowledgement, leaseEndMs: 20 });
  expect(sent).toStrictEqual([acknowledgement]);
  disk.completeSyncs();
  expect(sent).toStrictEqual([acknowledgement, { ...acknowledgement, leaseEndMs: 20 }]);
});
