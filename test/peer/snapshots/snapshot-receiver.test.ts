import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { encodeFrame, FrameParser, frameType } from "../../../src/peer/frame.ts";
import { Link } from "../../../src/peer/link.ts";
import { encodeChunk } from "../../../src/peer/snapshots/snapshot-codec.ts";
import { SnapshotReceiver } from "../../../src/peer/snapshots/snapshot-receiver.ts";
import { defaultTransportOptions } from "../../../src/peer/transport-options.ts";
import { RecordingLogger } from "../recording-logger.ts";
import { SnapshotShelf, TestSnapshot } from "./snapshot-shelf.ts";
import { VirtualClock } from "../virtual-clock.ts";
import { sized } from "../../support/long-tests.ts";

describe("SnapshotReceiver", () => {
  // The sink checks each write: in order, and never past the size that the snapshot's name says.
  test("bears any chunks from anyone, and completes only what is whole", () => {
    const random = new SeededRandom(8);
    const host = new SnapshotShelf();
    const environment = { logger: new RecordingLogger(), options: defaultTransportOptions };
    const receiver = new SnapshotReceiver(environment, host, () => null);
    const snapshots = [new TestSnapshot(1, 9), new TestSnapshot(2, 9), new TestSnapshot(3, 4)];
    const parser = new FrameParser(1000);
    let completed = 0;
    const rounds = sized({ quick: 20_000, long: 50_000 });
    for (let round = 0; round < rounds; round++) {
      host.wanted = random.below(50) > 0;
      host.term = 1 + random.below(2);
      const { bytes, id } = snapshots[random.below(300) === 0 ? random.below(3) : completed % 3]!;
      const offset = random.below(id.sizeBytes + 2);
      const body = Buffer.from(bytes.subarray(offset, offset + random.below(5)));
      if (body.length > 0 && random.below(40) === 0) body[0]! ^= 1;
      const head = encodeChunk({ term: 1 + random.below(3), run: 1 + random.below(3), id, offset });
      parser.push(Buffer.concat(encodeFrame(frameType.snapshotChunk, head, [body])));
      receiver.frame(1 + random.below(3), parser.next()!);
      if (random.below(20) === 0) receiver.look();
      if (host.events.length > completed) {
        const sink = host.sinks.at(-1)!;
        expect(Bun.hash.crc32(sink.bytes)).toBe(sink.id.checksum);
        expect(sink.bytes).toHaveLength(sink.id.sizeBytes);
        completed++;
        if (random.below(2) === 0) receiver.installed();
        else receiver.failed();
      }
      expect(host.sinks.filter(({ discarded }) => !discarded).length - completed).toBeWithin(0, 2);
    }
    expect(completed).toBeGreaterThan(rounds / 500);
    expect(environment.logger.notices.join()).toContain("wrong checksum");
  });

  test("keeps few answers for a leader that does not read them", () => {
    const options = { ...defaultTransportOptions, controlQueueBytesMax: 1000 };
    const connection = { remoteAddress: "", write: () => 0, close: () => undefined };
    const owner = { frame: () => null, closed: () => undefined };
    const link = new Link(connection, { clock: new VirtualClock(), frameBytesMax: 1000 }, owner);
    const receiver = new SnapshotReceiver(
      { logger: new RecordingLogger(), options },
      new SnapshotShelf(),
      () => link,
    );
    const parser = new FrameParser(1000);
    const head = encodeChunk({ term: 1, run: 1, id: new TestSnapshot(1, 9).id, offset: 0 });
    const question = Buffer.concat(encodeFrame(frameType.snapshotChunk, head, []));
    for (let round = 0; round < 1000; round++) {
      parser.push(question);
      receiver.frame(1, parser.next()!);
    }
    expect(link.queuedBytes).toBeWithin(500, 1100);
  });

  test("answers are for a complete snapshot only", () => {
    const receiver = new SnapshotReceiver(
      { logger: new RecordingLogger(), options: defaultTransportOptions },
      new SnapshotShelf(),
      () => null,
    );
    expect(() => receiver.installed()).toThrow("a complete snapshot");
  });
});
