import { expect, test } from "bun:test";
import { stringsOf } from "../../src/base/argument-views.ts";
import { argumentCountOf, ProxyBatch, requestSizeBytes } from "../../src/peer/proxy-codec.ts";
import { decodeRequests } from "../../src/peer/proxy-decoder.ts";
import { forEachCommand } from "../../src/state-machine/batch-reader.ts";
import { BatchBuilder } from "../../src/state-machine/batch.ts";

const limits = [undefined, 0, 2 ** 17, 2 ** 30 - 1, undefined];
const args = ["raft.exec", "0"];

test("a forwarded request keeps its reply limit, and has no more bytes without one", () => {
  for (const replyBytesMax of limits) {
    const plain = {
      kind: "request",
      requestId: 1,
      clientId: 2,
      dbIndex: 0,
      protocol: 2,
      noTouch: false,
      user: "u",
      term: 3,
      args,
    };
    const batch = new ProxyBatch();
    batch.request({ ...plain, replyBytesMax });
    const body = batch.take();
    const found = [];
    decodeRequests([1], body).forEach((item) =>
      found.push(item.replyBytesMax, item.user, stringsOf(item.args)),
    );
    expect(found).toEqual([replyBytesMax, "u", args]);
    expect(argumentCountOf(body)).toBe(args.length);
    expect(body.length - requestSizeBytes(plain)).toBe(replyBytesMax === undefined ? 0 : 4);
  }
});

test("each command of a log entry keeps its own reply limit", () => {
  const builder = new BatchBuilder(0);
  for (const replyBytesMax of limits)
    builder.add({
      args,
      dbIndex: 0,
      caller: { user: "u", noMemory: false, mayRunLong: true, replyBytesMax },
    });
  const found = [];
  forEachCommand(
    builder.record(),
    (_dbIndex, given, caller) => void found.push([given, caller.replyBytesMax]),
  );
  expect(found).toEqual(limits.map((limit) => [args, limit]));
});
