import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { Backlog } from "../../../src/keyspace/replication/backlog.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";

function contentOf(backlog: Backlog): Buffer {
  const parts: Uint8Array[] = [];
  for (let at = backlog.startOffset; at < backlog.endOffset; at += parts.at(-1)!.length)
    parts.push(backlog.bytesFrom(at));
  return Buffer.concat(parts);
}

test("Backlog keeps the newest bytes in RESP, whatever the lengths of the arguments", () => {
  const random = new SeededRandom(1);
  const firstOffset = 2 ** 40;
  const keptBytes = 700_000;
  const backlog = new Backlog(firstOffset, 0);
  const commands: string[][] = [];
  for (let count = 0; count < 3000; count++) {
    const lengthMax = count % 500 === 0 ? 600_000 : 10 ** random.below(4) + 2;
    const args = Array.from({ length: 1 + random.below(12) }, () =>
      String.fromCharCode(random.below(256)).repeat(random.below(lengthMax)),
    );
    commands.push(args);
    backlog.append(args);
    backlog.discardBefore(backlog.endOffset - keptBytes);
  }
  const all = encodeRequests(commands);
  const content = contentOf(backlog);
  expect(backlog.endOffset).toBe(firstOffset + all.length);
  expect(content.length).toBeWithin(keptBytes, keptBytes + 256 * 1024);
  expect(content.equals(all.subarray(-content.length))).toBe(true);
  expect(backlog.checksum).toBe(Bun.hash.crc32(all));
  expect(backlog.bytesFrom(backlog.endOffset)).toHaveLength(0);
});
