// Describes a frame between two nodes for a log or trace: the kind of message and its main numbers. Entries are shown as
// `index@term`. For forwarded commands it shows only the count, never their contents or their clients.

import { unreachable } from "../base/assert.ts";
import type { AppendEntriesResponse, Term } from "../raft/types.ts";
import { frameType } from "./frame.ts";
import type { HeaderField } from "./header-codec.ts";
import { decodeMessage } from "./message-codec.ts";
import type { FramedMessage } from "./message-codec.ts";
import { decodeRequests, decodeResponses } from "./proxy-decoder.ts";
import { decodeAnswer, decodeQuestion } from "./read-index-codec.ts";
import { decodeChunk, decodeProgress } from "./snapshots/snapshot-codec.ts";

/** What a frame says. */
export interface FrameParts {
  readonly type: number;
  readonly fields: readonly HeaderField[];
  /** In pieces, as it is sent. */
  readonly body: readonly Uint8Array[];
}

/**
 * Describes a frame. Why an AppendEntries was rejected shows only beside the term in which it was sent: `requestTerm`, 0 when that is
 * not known.
 */
export function describeFrame({ type, fields, body }: FrameParts, requestTerm: Term = 0): string {
  switch (type) {
    case frameType.alive:
      return "keepalive";
    case frameType.busy:
      return "busy";
    case frameType.removed:
      return `removal notice, index ${fields[0]}`;
    case frameType.reportQuestion:
      return `report question, committed ${fields[1]}@${fields[2]}`;
    case frameType.report:
      return `report, term ${fields[3]}, committed ${fields[5]}`;
    case frameType.password:
      return "hash of requirepass";
    case frameType.memberAddress:
      return `address of node ${fields[0]}`;
    case frameType.proxyRequests:
      return describeRequests(fields, body);
    case frameType.proxyResponses:
      return describeResponses(fields, body);
    case frameType.proxyPart:
      return `part for client ${fields[0]}, at ${fields[1]} of ${fields[2]} bytes`;
    case frameType.proxyAck:
      return `received ${fields[0]} bytes`;
    case frameType.proxyPause:
      return `${fields[1] === true ? "pause" : "resume"} client ${fields[0]}`;
    case frameType.readIndexQuestion:
      return describeQuestion(fields, bytesOf(body));
    case frameType.readIndexAnswer:
      return describeAnswer(fields, bytesOf(body));
    case frameType.snapshotChunk:
      return describeChunk(fields, bytesOf(body));
    case frameType.snapshotProgress:
      return describeProgress(fields, bytesOf(body));
    default: {
      const message = decodeMessage(type, fields, bytesOf(body));
      return typeof message === "string"
        ? malformed("message", message)
        : describeMessage(message, requestTerm);
    }
  }
}

function describeMessage(message: FramedMessage, requestTerm: Term): string {
  const head = `${message.kind} term ${message.term}`;
  switch (message.kind) {
    case "AppendEntries": {
      const { prevLogIndex, prevLogTerm, lastEntryIndex, leaderCommit, round } = message;
      const isHeartbeat = lastEntryIndex === prevLogIndex;
      const entries = isHeartbeat
        ? "heartbeat"
        : numbersOf("entry", "entries", prevLogIndex + 1, lastEntryIndex);
      return `${head}, ${entries} after ${prevLogIndex}@${prevLogTerm}, committed ${leaderCommit}, round ${round}`;
    }
    case "AppendEntriesResponse": {
      const outcome = message.success
        ? `stored up to ${message.matchIndex}`
        : describeRejection(message, requestTerm);
      return `${head}, ${outcome}, round ${message.round}${message.full ? ", log full" : ""}${message.loading === true ? ", loading" : ""}`;
    }
    case "RequestVote": {
      const { preVote, lastLogIndex, lastLogTerm, leadershipTransfer } = message;
      const why = leadershipTransfer ? ", leadership transfer" : "";
      return `${head}${preVote ? ", pre-vote" : ""}, last entry ${lastLogIndex}@${lastLogTerm}${why}`;
    }
    case "RequestVoteResponse":
      return `${head}${message.preVote ? ", pre-vote" : ""}, ${message.voteGranted ? "granted" : "refused"}`;
    case "TimeoutNow":
      return head;
    default:
      return unreachable(message);
  }
}

function describeRejection(response: AppendEntriesResponse, requestTerm: Term): string {
  const { term, rejectedIndex, hintIndex, hintTerm } = response;
  const what = `rejects entries after ${rejectedIndex}`;
  if (requestTerm > 0 && requestTerm < term) return `${what}: term ${requestTerm} is stale`;
  const why = requestTerm === 0 ? "" : ": its entry at that index differs or is missing";
  return `${what}${why}, the logs may agree up to ${hintIndex}@${hintTerm}`;
}

function describeRequests(fields: readonly HeaderField[], body: readonly Uint8Array[]): string {
  const items = decodeRequests(fields, wholeOf(body));
  if (typeof items === "string") return malformed("client commands", items);
  const ids: number[] = [];
  let closedCount = 0;
  items.forEach((item) => {
    if (item.kind === "request") ids.push(item.requestId);
    else if (item.kind === "clientClosed") closedCount++;
  });
  const parts = [];
  if (ids.length > 0) parts.push(`${countOf(ids.length, "client command")}, ${requestsOf(ids)}`);
  if (closedCount > 0) parts.push(`${countOf(closedCount, "client")} disconnected`);
  return `${parts.join(", ")}, ${bytesOf(body)} bytes`;
}

function describeResponses(fields: readonly HeaderField[], body: readonly Uint8Array[]): string {
  const items = decodeResponses(fields, wholeOf(body));
  if (typeof items === "string") return malformed("replies to clients", items);
  const responses: { readonly kind: string; readonly requestId: number }[] = [];
  items.forEach(({ kind, requestId }) => responses.push({ kind, requestId }));
  const part = (kind: string, words: string): string => {
    const count = responses.filter((response) => response.kind === kind).length;
    return count === 0 ? "" : `, ${count} ${words}`;
  };
  const others = `${part("notExecuted", "not executed")}${part("unknownOutcome", "of unknown outcome")}${part("waits", "waiting")}`;
  const ids = responses.map(({ requestId }) => requestId);
  return `${countOf(ids.length, "response")} to clients, ${requestsOf(ids)}${others}, ${bytesOf(body)} bytes`;
}

function describeQuestion(fields: readonly HeaderField[], bodyBytes: number): string {
  const question = decodeQuestion(fields, bodyBytes);
  if (typeof question === "string") return malformed("read index request", question);
  return `read index request ${question.number}, term ${question.term}`;
}

function describeAnswer(fields: readonly HeaderField[], bodyBytes: number): string {
  const answer = decodeAnswer(fields, bodyBytes);
  if (typeof answer === "string") return malformed("read index", answer);
  const { number, index, term } = answer;
  return index === 0
    ? `no read index for request ${number}`
    : `read index ${index}@${term} for request ${number}`;
}

function describeChunk(fields: readonly HeaderField[], bodyBytes: number): string {
  const chunk = decodeChunk(fields, bodyBytes);
  if (typeof chunk === "string") return malformed("snapshot chunk", chunk);
  const { term, run, id, offset } = chunk;
  const snapshot = `snapshot ${id.index}@${id.term}`;
  if (bodyBytes === 0) return `progress request for ${snapshot}, term ${term}, run ${run}`;
  return `${snapshot}, bytes ${offset} to ${offset + bodyBytes} of ${id.sizeBytes}, term ${term}, run ${run}`;
}

function describeProgress(fields: readonly HeaderField[], bodyBytes: number): string {
  const progress = decodeProgress(fields, bodyBytes);
  if (typeof progress === "string") return malformed("snapshot progress", progress);
  const { term, run, state, offset } = progress;
  return `snapshot ${state}, ${offset} bytes received, term ${term}, run ${run}`;
}

function malformed(what: string, error: string): string {
  return `malformed ${what}: ${error}`;
}

function countOf(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? "" : "s"}`;
}

/** Answers do not come in the order of their requests. */
function requestsOf(ids: readonly number[]): string {
  const first = ids.reduce((least, id) => Math.min(least, id));
  const last = ids.reduce((most, id) => Math.max(most, id));
  return numbersOf("request", "requests", first, last);
}

function numbersOf(one: string, many: string, first: number, last: number): string {
  return first === last ? `${one} ${first}` : `${many} ${first} to ${last}`;
}

function bytesOf(body: readonly Uint8Array[]): number {
  return body.reduce((sum, { length }) => sum + length, 0);
}

function wholeOf(body: readonly Uint8Array[]): Uint8Array {
  const [first = new Uint8Array(0)] = body;
  return body.length < 2 ? first : Buffer.concat(body);
}
