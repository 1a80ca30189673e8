// A node that writes down what its transport tells it.

import { listOf } from "./frame-items.ts";
import type { LogIndex, Message, NodeId } from "../../src/raft/types.ts";
import type { Channel } from "../../src/peer/hello.ts";
import type { ProxySession } from "../../src/peer/incoming-link.ts";
import type { FrameItems, ProxyRequestItem, ProxyResponse, ReplyPart } from "../../src/peer/proxy-codec.ts";
import type { ReadIndexAnswer, ReadIndexQuestion } from "../../src/peer/read-index-codec.ts";
import type { Direction, TransportListener } from "../../src/peer/transport.ts";

export class RecordingListener implements TransportListener {
  /** One line for each event, in order. */
  readonly events: string[] = [];
  readonly messages: { readonly message: Message; readonly records: Uint8Array | null }[] = [];
  readonly requests: { readonly session: ProxySession; readonly item: ProxyRequestItem }[] = [];
  /** The parts of a large reply are put together. */
  readonly responses: ProxyResponse[] = [];
  readonly begun = new Map<number, Uint8Array>();
  onMessage: (message: Message) => void = () => undefined;

  message(message: Message, records: Uint8Array | null): void {
    // They are the listener's until it returns, to be changed too.
    this.messages.push({ message, records: records === null ? null : new Uint8Array(records) });
    records?.fill(0xee);
    this.onMessage(message);
  }

  peerConnected(id: NodeId, channel: Channel): void {
    this.events.push(`connected ${id} ${channel}`);
  }

  peerDisconnected(id: NodeId, channel: Channel, direction: Direction): void {
    this.events.push(`disconnected ${id} ${channel} ${direction}`);
  }

  proxyRequests(session: ProxySession, items: FrameItems<ProxyRequestItem>): void {
    for (const item of listOf(items)) this.requests.push({ session, item });
  }

  proxySessionClosed(session: ProxySession): void {
    this.events.push(`session of ${session.from} closed`);
  }

  proxyResponses(_from: NodeId, responses: FrameItems<ProxyResponse>): void {
    for (const response of listOf(responses))
      if (response.kind === "part") this.#collect(response);
      else this.responses.push(response);
  }

  #collect({ bytes, isFirst, offset, requestId, sizeBytes }: ReplyPart): void {
    if (isFirst) this.begun.set(requestId, new Uint8Array(sizeBytes));
    const whole = this.begun.get(requestId)!;
    whole.set(bytes, offset);
    if (offset + bytes.length === sizeBytes) this.responses.push({ kind: "reply", requestId, bytes: whole });
  }

  readIndexAsked(session: ProxySession, { number, term }: ReadIndexQuestion): void {
    this.events.push(`${session.from} asks ${number} in term ${term}`);
  }

  readIndexAnswered(from: NodeId, { number, index, term, wallMs }: ReadIndexAnswer): void {
    this.events.push(`${from} answers ${number}: ${index}@${term} at ${wallMs}`);
  }

  proxyLinkDown(id: NodeId): void {
    this.events.push(`proxy link to ${id} down`);
  }

  removedFromCluster(by: NodeId, index: LogIndex): void {
    this.events.push(`removed says ${by} at ${index}`);
  }

  /** Forgets everything so far. */
  clear(): void {
    for (const list of [this.events, this.messages, this.requests, this.responses]) list.length = 0;
  }
}
