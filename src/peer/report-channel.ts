// Carries the questions and answers of report-codec.ts, and holds a leader's frames back until the node has compared its log with that
// leader's. Nodes below feature level 17 know neither, and their frames are never held.

import { type LevelRules, rulesAt } from "../base/level-rules.ts";
import type { NodeId, Term } from "../raft/types.ts";
import { type Frame, frameType } from "./frame.ts";
import { claimedAddress, type Hello, isSameAddress, levelOfVersion } from "./hello.ts";
import type { IncomingLink, IncomingLinks } from "./incoming-link.ts";
import type { Link } from "./link.ts";
import type { OutgoingPeer } from "./outgoing-peer.ts";
import {
  decodeMemberAddress,
  decodePassword,
  decodeReport,
  decodeReportQuestion,
  encodeReport,
  encodeReportQuestion,
  type Report,
  type ReportQuestion,
} from "./report-codec.ts";

export interface ReportListener {
  /** A control link to or from `id` has been opened. Another process may be at its end than before. */
  linked(id: NodeId): void;
  /** `answer` may be called later, or never. */
  asked(from: NodeId, question: ReportQuestion, answer: (report: Report) => void): void;
  answered(from: NodeId, report: Report): void;
  /** `hash` is as from `decodePassword`. */
  toldPassword(from: NodeId, hash: string): void;
  /** Whether entries, heartbeats and snapshots of `id` as the leader of `term` may be handled now. If not, they wait for `release`. */
  admitsLeader(id: NodeId, term: Term): boolean;
}

export interface ReportChannelOptions {
  readonly listener: ReportListener | undefined;
  readonly incoming: IncomingLinks;
  readonly peerOf: (id: NodeId) => OutgoingPeer | undefined;
  /** Handles a frame that was held. An error text closes its link. */
  readonly deliver: (incoming: IncomingLink, frame: Frame) => string | null;
}

/** The types for `ReportChannel.frame`. */
export const reportFrames: readonly number[] = [
  frameType.reportQuestion,
  frameType.report,
  frameType.password,
  frameType.memberAddress,
];

/** For each link. Older frames are dropped, and the leader sends them again. */
const heldFramesMax = 4;

/** One for each transport. */
export class ReportChannel {
  readonly #options: ReportChannelOptions;
  readonly #held = new WeakMap<IncomingLink, Frame[]>();
  #isReleasing = false;

  constructor(options: ReportChannelOptions) {
    this.#options = options;
  }

  /** Whether there is a link on which `id` can be asked. */
  reaches(id: NodeId): boolean {
    return this.#linkTo(id) !== null;
  }

  /** Whether `id` is linked, and is a build below feature level 17. */
  isOlder(id: NodeId): boolean {
    const { incoming, peerOf } = this.#options;
    return (
      !this.reaches(id) && (peerOf(id)?.control.link != null || incoming.get(id, "control")?.open === true)
    );
  }

  /** False if there is no link for the question. */
  ask(id: NodeId, question: ReportQuestion): boolean {
    const link = this.#linkTo(id);
    link?.send(frameType.reportQuestion, encodeReportQuestion(question));
    return link !== null;
  }

  /** Sends it on both control links, so that it arrives before a vote does. */
  tellPassword(id: NodeId, hash: string): void {
    for (const link of this.#controlLinksWith(id, "comparesPasswords"))
      link.send(frameType.password, [], [Buffer.from(hash, "hex")]);
  }

  /**
   * A control link has been accepted. If its sender is not where it is listed, it and the other members are told each other's addresses.
   * Two members that have both moved have no other way to find each other, and the log can list them only once a leader reaches them.
   */
  exchangeAddresses(hello: Hello, memberIds: Iterable<NodeId>): void {
    const [listed, claimed] = [this.#options.peerOf(hello.from)?.member, claimedAddress(hello)];
    if (listed === undefined || claimed === null || isSameAddress(claimed, listed)) return;
    for (const id of memberIds) {
      if (id === hello.from) continue;
      this.#tellAddress(id, hello.from);
      this.#tellAddress(hello.from, id);
    }
  }

  /** Uses both control links, because one may be dead after a move. */
  #tellAddress(to: NodeId, about: NodeId): void {
    const address = this.#options.incoming.get(about, "control")?.hello.address;
    if (address === undefined) return;
    for (const link of this.#controlLinksWith(to, "tellsAddresses"))
      link.send(frameType.memberAddress, [about], [Buffer.from(address)]);
  }

  /** Handles the frames of `id` that were held. Those that are still not admitted are dropped. */
  release(id: NodeId): void {
    this.#isReleasing = true;
    for (const incoming of this.#options.incoming.all()) {
      const frames = incoming.from === id ? (this.#held.get(incoming)?.splice(0) ?? []) : [];
      for (const frame of frames) {
        const error = incoming.open ? this.#options.deliver(incoming, frame) : null;
        if (error !== null) incoming.link.close(error);
      }
    }
    this.#isReleasing = false;
  }

  /** True if `frame`, which a leader of `term` has sent, must not be handled now. */
  holds(incoming: IncomingLink, frame: Frame, term: Term): boolean {
    if (incoming.process === "" || this.#options.listener?.admitsLeader(incoming.from, term) !== false)
      return false;
    if (this.#isReleasing) return true;
    const frames = this.#held.get(incoming) ?? [];
    frames.push({ type: frame.type, fields: [...frame.fields], body: new Uint8Array(frame.body) });
    this.#held.set(incoming, frames.slice(-heldFramesMax));
    return true;
  }

  /** One of those frames has come from `from` on `link`. Returns what is wrong with it, if anything. */
  frame(from: NodeId, link: Link, frame: Frame): string | null {
    const { listener, peerOf } = this.#options;
    if (frame.type === frameType.password) {
      const hash = decodePassword(frame.fields, frame.body);
      if (hash === null) return "malformed password hash";
      listener?.toldPassword(from, hash);
      return null;
    }
    if (frame.type === frameType.memberAddress) {
      const found = decodeMemberAddress(frame.fields, frame.body);
      if (found === null) return "malformed member address";
      peerOf(found.id)?.reportedAt(found);
      return null;
    }
    if (frame.type === frameType.reportQuestion) {
      const question = decodeReportQuestion(frame.fields, frame.body.length);
      if (typeof question === "string") return `malformed report question: ${question}`;
      const hasTermCrcs = this.#controlLinksWith(from, "comparesTermCrcs").includes(link);
      listener?.asked(from, question, (report) =>
        link.send(frameType.report, ...encodeReport(report, hasTermCrcs)),
      );
      return null;
    }
    const report = decodeReport(frame.fields, frame.body);
    if (typeof report === "string") return `malformed report: ${report}`;
    peerOf(from)?.answeredQuestionOf(report.askedMs);
    listener?.answered(from, report);
    return null;
  }

  /** The open control links to and from `id` whose level has `rule`. */
  #controlLinksWith(id: NodeId, rule: keyof LevelRules): readonly Link[] {
    const { incoming, peerOf } = this.#options;
    return [peerOf(id)?.control, incoming.get(id, "control")].flatMap((end) =>
      end?.link != null && rulesAt(levelOfVersion(end.version))[rule] ? [end.link] : [],
    );
  }

  /** A node that has just joined, or cannot connect to `id`, has only the link that `id` has opened. */
  #linkTo(id: NodeId): Link | null {
    const outgoing = this.#options.peerOf(id)?.control;
    if (outgoing?.link != null) return outgoing.process === "" ? null : outgoing.link;
    const incoming = this.#options.incoming.get(id, "control");
    return incoming?.open === true && incoming.process !== "" ? incoming.link : null;
  }
}
