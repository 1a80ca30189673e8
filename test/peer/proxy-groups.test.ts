// A frame that is read in groups holds the same items as when it is read one by one, and is refused for the same faults.

import { expect, test } from "bun:test";
import { ByteRange } from "../../src/base/byte-range.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { ProxyBatch } from "../../src/peer/proxy-codec.ts";
import {
  decodeReplyGroups,
  decodeRequestGroups,
  decodeRequests,
  decodeResponses,
  readGroupedReply,
  requestsOfGroup,
} from "../../src/peer/proxy-decoder.ts";

const seed = Number(process.env["SEED"] ?? 1);
const itemCount = 12;

function repliesOf(group) {
  const replies = [];
  const range = new ByteRange();
  for (let at = 0; at < group.bytes.length;) {
    at = readGroupedReply(group, at, range);
    replies.push({
      kind: "reply",
      requestId: group.requestId + replies.length,
      bytes: group.bytes.subarray(range.from, at),
    });
  }
  return replies;
}

function itemsOf(item) {
  if (item.kind === "requests") return requestsOfGroup(item);
  return item.kind === "replies" ? repliesOf(item) : [item];
}

const addRequest = (batch, requestId, random) => {
  const clientId = random.below(6) === 0 ? 1 : 2;
  const head = {
    kind: "request",
    requestId,
    clientId,
    term: clientId - 1,
    dbIndex: 0,
    protocol: 2,
    noTouch: false,
  };
  batch.request({
    ...head,
    user: random.below(9) === 0 ? "ann" : "bob",
    args: ["SET", "k", "v".repeat(random.below(4))],
  });
};

const addResponse = (batch, requestId, random) =>
  batch.response(
    random.below(6) === 0
      ? { kind: "notExecuted", requestId }
      : { kind: "reply", requestId, bytes: Buffer.from(`:${requestId}\r\n`) },
  );

/** Half of the frames get one wrong byte. Returns how many groups were read. */
function compare(addItem, decode, decodeGroups) {
  const random = new SeededRandom(seed);
  let groupCount = 0;
  for (let round = 0; round < 2000; round++) {
    const batch = new ProxyBatch();
    for (let id = 0; batch.count < itemCount; id += random.below(6) === 0 ? 2 : 1) addItem(batch, id, random);
    const body = batch.take();
    if (round % 2 === 0) body[random.below(body.length)] = [0, 1, 2, 0x7f, 0xff][random.below(5)];
    const single = decode([itemCount], body);
    const grouped = decodeGroups([itemCount], body);
    if (typeof grouped === "string") expect(grouped).toBe(single);
    else {
      expect(grouped.flatMap(itemsOf)).toEqual(single);
      if (grouped.length < itemCount) groupCount++;
    }
  }
  return groupCount;
}

test(`requests (seed ${seed})`, () => {
  expect(compare(addRequest, decodeRequests, decodeRequestGroups)).toBeGreaterThan(900);
});

test(`responses (seed ${seed})`, () => {
  expect(compare(addResponse, decodeResponses, decodeReplyGroups)).toBeGreaterThan(900);
});
