import { expect, test } from "bun:test";
import { describeFrame } from "../../src/peer/frame-description.ts";
import { encodeFrame, frameType } from "../../src/peer/frame.ts";
import type { FrameType } from "../../src/peer/frame.ts";
import type { HeaderField } from "../../src/peer/header-codec.ts";
import { encodeMessage, frameTypeOf } from "../../src/peer/message-codec.ts";
import { ProxyBatch } from "../../src/peer/proxy-codec.ts";
import { encodeAnswer, encodeQuestion } from "../../src/peer/read-index-codec.ts";
import { encodeChunk, encodeProgress } from "../../src/peer/snapshots/snapshot-codec.ts";
import { appendEntriesResponse, oneOfEachKind } from "./messages.ts";
import { proxyRequest } from "./test-world.ts";
import { describeEncodedFrame } from "./encoded-frame.ts";

/** As it is told from the parts, and from the bytes: the same. */
function described(
  type: FrameType,
  fields: readonly HeaderField[],
  body: readonly Uint8Array[] = [],
): string {
  const text = describeFrame({ type, fields, body });
  expect(describeEncodedFrame(Buffer.concat(encodeFrame(type, fields, body)))).toBe(text);
  return text;
}

test("describeFrame() tells of every message of Raft what matters", () => {
  const texts = oneOfEachKind(1, 2).map((message) => {
    const hasEntries = message.kind === "AppendEntries" && message.lastEntryIndex > message.prevLogIndex;
    return described(
      frameTypeOf(message),
      encodeMessage(message),
      hasEntries ? [Buffer.alloc(30), Buffer.alloc(30)] : [],
    );
  });
  expect(texts).toEqual([
    "AppendEntries term 3, heartbeat after 10@2, committed 9, round 1",
    "AppendEntries term 3, entries 1099511627777 to 1099511627779 after 1099511627776@2, committed 9, round 4503599627370496",
    "AppendEntriesResponse term 3, stored up to 10, round 1",
    "AppendEntriesResponse term 3, rejects entries after 5, the logs may agree up to 4@1, round 1",
    "RequestVote term 4, pre-vote, last entry 10@2",
    "RequestVote term 4, last entry 10@2, leadership transfer",
    "RequestVoteResponse term 0, pre-vote, refused",
    "TimeoutNow term 7",
  ]);
});

test("describeFrame() says why an AppendEntries was rejected when it knows the request's term", () => {
  const response = {
    ...appendEntriesResponse(2, 1),
    success: false,
    rejectedIndex: 5,
    hintIndex: 4,
    hintTerm: 1,
  };
  const frame = { type: frameTypeOf(response), fields: encodeMessage(response), body: [] };
  expect(describeFrame(frame, 2)).toBe(
    "AppendEntriesResponse term 3, rejects entries after 5: term 2 is stale, round 1",
  );
  expect(describeFrame(frame, 3)).toBe(
    "AppendEntriesResponse term 3, rejects entries after 5: its entry at that index differs or is missing, the logs may agree up to 4@1, round 1",
  );
});

test("describeFrame() counts what clients say and tells nothing of it", () => {
  const requests = new ProxyBatch();
  requests.request(proxyRequest(17, ["SET", "secret", "value"]));
  requests.request({ ...proxyRequest(19), user: "somebody" });
  requests.clientClosed(4);
  expect(described(frameType.proxyRequests, [3], [requests.take()])).toBe(
    "2 client commands, requests 17 to 19, 1 client disconnected, 116 bytes",
  );
  const responses = new ProxyBatch();
  responses.response({ kind: "reply", requestId: 19, bytes: Buffer.from("+secret\r\n") });
  responses.response({ kind: "notExecuted", requestId: 17 });
  responses.response({ kind: "unknownOutcome", requestId: 18 });
  expect(described(frameType.proxyResponses, [3], [responses.take()])).toBe(
    "3 responses to clients, requests 17 to 19, 1 not executed, 1 of unknown outcome, 48 bytes",
  );
  responses.response({ kind: "waits", requestId: 1, bytes: Buffer.from("x") });
  expect(described(frameType.proxyResponses, [1], [responses.take()])).toBe(
    "1 response to clients, request 1, 1 waiting, 14 bytes",
  );
});

test("describeFrame() tells how far reads and snapshots are", () => {
  const id = { index: 500, term: 2, sizeBytes: 1000, checksum: 7 };
  expect([
    described(frameType.readIndexQuestion, encodeQuestion({ number: 5, term: 3 })),
    described(frameType.readIndexAnswer, encodeAnswer({ number: 5, index: 12, term: 2, wallMs: 1 })),
    described(frameType.readIndexAnswer, encodeAnswer({ number: 5, index: 0, term: 0, wallMs: 1 })),
    described(frameType.snapshotChunk, encodeChunk({ term: 3, run: 1, id, offset: 0 })),
    described(frameType.snapshotChunk, encodeChunk({ term: 3, run: 1, id, offset: 100 }), [Buffer.alloc(50)]),
    described(frameType.snapshotProgress, encodeProgress({ term: 3, run: 1, state: "refused", offset: 150 })),
    described(frameType.removed, [12]),
    described(frameType.alive, []),
  ]).toEqual([
    "read index request 5, term 3",
    "read index 12@2 for request 5",
    "no read index for request 5",
    "progress request for snapshot 500@2, term 3, run 1",
    "snapshot 500@2, bytes 100 to 150 of 1000, term 3, run 1",
    "snapshot refused, 150 bytes received, term 3, run 1",
    "removal notice, index 12",
    "keepalive",
  ]);
});

test("describeFrame() bears whatever comes", () => {
  for (const type of Object.values(frameType)) {
    for (const fields of [[], [true], [-1, 0.5]])
      expect(described(type, fields, [Buffer.from("?")])).toBeString();
  }
  expect(describeEncodedFrame(Buffer.alloc(20))).toBe("invalid frame: frame version 0 is unknown");
});
