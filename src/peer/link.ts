// One end of an established link: a connection whose two sides speak frames. It cuts what comes in into frames, queues
// what does not go out at once, and notices a connection that has died without a word. Which frames mean what, who
// connected and what happens after the end is its owner's business.

import { rulesAt } from "../base/level-rules.ts";
import type { Clock } from "../base/clock.ts";
import type { Connection, ConnectionHandlers } from "./connection.ts";
import { encodeFrame, FrameParser, frameType } from "./frame.ts";
import type { Frame, FrameType } from "./frame.ts";
import type { HeaderField } from "./header-codec.ts";
import { type BusyReport, decodeBusyReport } from "./heartbeats/busy-report.ts";
import type { HeartbeatThread, Speaker } from "./heartbeats/heartbeat-thread.ts";
import { levelOfVersion } from "./hello.ts";
import { LinkIdleness } from "./link-idleness.ts";
import type { PeerTrace } from "./peer-trace.ts";
import { SendQueue } from "./send-queue.ts";

export interface LinkOwner {
  /** A frame came in; it is valid during the call. An error text closes the link with that reason. */
  frame(frame: Frame): string | null;
  /** The link has ended, not by `discard`. Called once and never from inside `send`. */
  closed(reason: string): void;
}

const noBody: readonly Uint8Array[] = [];
/** On an idle node most frames are these. link-idleness.ts has their meanings. */
const signs = {
  plain: encodeFrame(frameType.alive, [], noBody),
  used: encodeFrame(frameType.alive, [0], noBody),
  idle: encodeFrame(frameType.alive, [1], noBody),
} as const;

const silentLooksMin = 4;
const patienceWithinFrame = 10;
const largeFrameBytes = 1024 * 1024;
const transferBytesMin = 16 * 1024;

/** What a link runs on. */
export interface LinkMeans {
  readonly clock: Clock;
  readonly frameBytesMax: number;
  /** As for `FrameParser`. */
  readonly freesInput?: boolean;
  /** Speaks for this node while it is busy. */
  readonly heartbeats?: HeartbeatThread | undefined;
  /** Its part for this link, where that cannot speak on the connection itself. */
  readonly speaker?: Speaker | null;
  /** Tells of every frame, while anybody wants to know. */
  readonly trace?: PeerTrace | undefined;
  /** Of the peer protocol. Without it, this end never calls the link idle. */
  readonly version?: number;
}

export class Link implements ConnectionHandlers {
  /** When a frame that takes several reads or writes last advanced, on the monotonic clock. */
  transferMs = -Infinity;
  /** When the frame that has arrived only in part began to arrive; Infinity if there is none. */
  #frameBeganMs = Infinity;
  /** When the other end has last said that it is busy, on the monotonic clock. */
  busyMs = -Infinity;
  /** What a member has said then. */
  busyReport: BusyReport | null = null;
  /** How often `checkSilence` has been called. Unlike the clock, it stands still while this process does. */
  checkCount = 0;
  /** It is closed with this link. */
  companion: { close(): void } | null = null;
  readonly #connection: Connection;
  readonly #clock: Clock;
  readonly #owner: LinkOwner;
  readonly #parser: FrameParser;
  readonly #queue: SendQueue;
  readonly #heartbeats: HeartbeatThread | undefined;
  readonly #speaker: Speaker | null;
  readonly #trace: PeerTrace | undefined;
  readonly #idleness: LinkIdleness | null;
  /** When the link has last stopped being idle, and when a frame was last sent. */
  #wokenMs = -Infinity;
  #sentMs = -Infinity;
  #open = true;
  /** The connection was found closed while sending; the owner hears of it at the end of the turn. */
  #broken = false;
  #lastHeardMs: number;
  /** How often it has been looked at since anything was heard, or this process has stood still. */
  #silentLooks = 0;

  constructor(connection: Connection, means: LinkMeans, owner: LinkOwner) {
    const { clock, frameBytesMax, heartbeats, trace } = means;
    this.#connection = connection;
    this.#clock = clock;
    this.#owner = owner;
    this.#parser = new FrameParser(frameBytesMax, means.freesInput);
    this.#queue = new SendQueue(connection);
    this.#lastHeardMs = clock.monotonicMs();
    const mayIdle = means.version !== undefined && rulesAt(levelOfVersion(means.version)).hasIdleLinks;
    this.#idleness = mayIdle ? new LinkIdleness(this.#lastHeardMs) : null;
    this.#trace = trace;
    this.#heartbeats = heartbeats;
    this.#speaker = means.speaker ?? heartbeats?.speakerOn(connection) ?? null;
    this.sayWhenBusy(frameType.alive, []);
  }

  /** Whether frames can be sent. */
  get usable(): boolean {
    return this.#open && !this.#broken;
  }

  get queuedBytes(): number {
    return this.#queue.queuedBytes;
  }

  get tokenId(): string | undefined {
    return this.#connection.tokenId;
  }

  get isEncrypted(): boolean {
    return this.#connection.isEncrypted === true;
  }

  /** On the monotonic clock. */
  get lastHeardMs(): number {
    return this.#lastHeardMs;
  }

  /** For how long a sign of life has been missing, beyond the pause of an idle link. The signs on a busy link count too. */
  get silenceMs(): number {
    const sinceMs = Math.max(this.#lastHeardMs, this.busyMs, this.#wokenMs);
    return this.#clock.monotonicMs() - sinceMs - (this.#idleness?.extraSilenceMs ?? 0);
  }

  get remoteAddress(): string {
    return this.#connection.remoteAddress;
  }

  /** Sends a frame or queues it, whatever waits already; the pieces of `body` must stay as they are until it has left. */
  send(type: FrameType, fields: readonly HeaderField[], body: readonly Uint8Array[] = noBody): void {
    if (!this.usable) return;
    if (this.#trace?.isRead === true) this.#trace.sent({ type, fields, body });
    this.#sentMs = this.#clock.monotonicMs();
    this.#used(this.#sentMs);
    this.#send(encodeFrame(type, fields, body));
  }

  /** Returns whether the link was idle. */
  #used(nowMs: number): boolean {
    const wasIdle = this.#idleness?.isIdle === true;
    if (wasIdle) this.#wokenMs = nowMs;
    this.#idleness?.used(nowMs);
    return wasIdle;
  }

  /** The link counts as used, so that its end is noticed quickly. */
  wake(): void {
    if (this.#used(this.#clock.monotonicMs())) this.showLife();
  }

  #send(frame: readonly Uint8Array[]): void {
    this.#speaker?.take();
    if (this.#queue.send(frame)) this.#written();
    else this.breakSoon("connection closed");
  }

  #written(): void {
    if (this.#queue.queuedBytes === 0) this.#speaker?.free();
  }

  /** Sets the frame that is sent here again and again while this node is busy; at first it is a mere sign of life. With `hasReport`, a `BusyReport` follows it. */
  sayWhenBusy(type: FrameType, fields: readonly HeaderField[], hasReport: boolean = false): void {
    if (this.#speaker === null || !this.usable) return;
    this.#speaker.take();
    this.#speaker.setFrame(encodeFrame(type, fields, noBody)[0]!, { hasReport });
    this.#written();
  }

  /** Drops the oldest unsent frames until at most `queuedBytesMax` wait. */
  dropOldest(queuedBytesMax: number): void {
    while (this.#queue.queuedBytes > queuedBytesMax && this.#queue.dropOldest());
  }

  /** Drops all frames of which nothing has left; a frame that is half sent costs the link. */
  dropUnsent(reason: string): void {
    if (!this.#queue.dropUnsent()) this.breakSoon(reason);
  }

  /** Ends the link now for this side's sender, and for its owner at the end of the turn. */
  breakSoon(reason: string): void {
    if (!this.usable) return;
    this.#broken = true;
    this.#clock.endOfTurn(() => this.close(reason));
  }

  close(reason: string): void {
    if (!this.#open) return;
    this.discard();
    this.#owner.closed(reason);
  }

  /** Ends the link without a word to its owner. */
  discard(): void {
    this.#open = false;
    this.#speaker?.end();
    this.companion?.close();
    this.#connection.close();
  }

  /**
   * This process has stood still: the link is not judged before it has been looked at four times more. Two looks in a row, with
   * long work between them, may both come before anything was read.
   */
  excuseSilence(): void {
    this.#silentLooks = 0;
  }

  /** The other node lives: it was heard, here or on another link. */
  noteLife(): void {
    this.#lastHeardMs = this.#clock.monotonicMs();
    this.#silentLooks = 0;
  }

  /** The other node has said that it is busy, here or on a busy link. */
  noteBusy(): void {
    this.busyMs = this.#clock.monotonicMs();
  }

  /**
   * Closes the link if nothing was heard for `silenceMaxMs`; within a large frame for longer, since a node that is busy then cannot
   * show life here.
   */
  checkSilence(silenceMaxMs: number): void {
    this.checkCount++;
    if (!this.usable || ++this.#silentLooks < silentLooksMin) return;
    const { silenceMs } = this;
    const patience = this.#parser.collectedBytes >= largeFrameBytes ? patienceWithinFrame : 1;
    if (silenceMs >= silenceMaxMs * patience) this.close(`no data received for ${Math.round(silenceMs)} ms`);
  }

  /**
   * Sends a sign of life, unless the link is idle or a frame was sent within `recentMs`. Both ends do so at intervals much shorter than the silence that
   * closes a link, hence one between two live nodes stays, however long a large frame takes: the one that sends it is
   * heard by its bytes, the one that receives it has the other direction for itself.
   */
  showLife(recentMs: number = 0): void {
    const nowMs = this.#clock.monotonicMs();
    if (!this.usable || this.#queue.queuedBytes > 0 || nowMs - this.#sentMs < recentMs) return;
    const sign = this.#idleness?.nextSign(nowMs) ?? "plain";
    if (sign === "none") return;
    this.#sentMs = nowMs;
    this.#send(signs[sign]);
  }

  /** Whether a frame that began to arrive by `beganMs` is still incomplete, and has advanced since `advancedMs`. */
  isFrameArriving(beganMs: number, advancedMs: number): boolean {
    return this.#frameBeganMs <= beganMs && this.#lastHeardMs >= advancedMs;
  }

  data(chunk: Uint8Array): void {
    if (!this.#open) return;
    this.noteLife();
    const parser = this.#parser;
    parser.push(chunk);
    for (let frame = parser.next(); frame !== null; frame = parser.next()) {
      this.#frameBeganMs = Infinity;
      if (this.#trace?.isRead === true) this.#trace.received(frame);
      if (this.#idleness !== null) this.#followIdleness(this.#idleness, frame);
      const error = frame.type === frameType.busy ? this.#heardBusy(frame) : this.#owner.frame(frame);
      if (error !== null) this.close(error);
      if (!this.#open) return;
    }
    if (parser.error !== null) this.close(parser.error);
    if (parser.collectedBytes > 0) {
      this.#frameBeganMs = Math.min(this.#frameBeganMs, this.#lastHeardMs);
      this.wake();
    }
    if (parser.collectedBytes >= transferBytesMin) this.transferMs = this.#lastHeardMs;
    // Even to put it together takes long.
    if (parser.collectedBytes >= largeFrameBytes) this.#heartbeats?.setResting(false);
  }

  #followIdleness(idleness: LinkIdleness, { fields, type }: Frame): void {
    const wasIdle = idleness.isIdle;
    if (type !== frameType.alive && type !== frameType.busy) idleness.used(this.#lastHeardMs);
    else if (type === frameType.alive && fields.length > 0) idleness.heard(fields[0] === 1);
    // The other end has begun to count the silence.
    if (wasIdle && !idleness.isIdle) this.showLife();
  }

  #heardBusy(frame: Frame): string | null {
    const report = decodeBusyReport(frame);
    if (typeof report === "string") return report;
    this.busyReport = report;
    this.noteBusy();
    return null;
  }

  drain(): void {
    if (!this.usable) return;
    if (this.#queue.queuedBytes >= transferBytesMin) this.transferMs = this.#clock.monotonicMs();
    this.#speaker?.take();
    if (this.#queue.drain()) this.#written();
    else this.close("connection closed");
  }

  closed(): void {
    this.close("connection closed");
  }
}
