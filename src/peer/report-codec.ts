// The frames by which members compare their logs, clocks and passwords (node/agreement), and pass on addresses. They travel on control
// links, in either direction.
//
//   question   [askedMs, index, term, wantsConfirmation]
//   answer     the fields of `Report`, in their order; the body has its `terms` as pairs of IEEE doubles.
//              From feature level 20 on they are triples with the checksum plus 1, and a last field `true` says so.
//   password   no fields; the body is the SHA-256 of the sender's `requirepass`, or empty without one
//   address    [id of another member]; the body is that member's `host:port`

import { isNodeId, type LogIndex, type NodeId, type Term } from "../raft/types.ts";
import { FieldReader, type HeaderField } from "./header-codec.ts";
import { claimedAddress, type PeerAddress } from "./hello.ts";

/** Where a term begins, and its checksum (node/agreement/term-history.ts). Term 0 stands for entries whose terms are not known. */
export type TermStart = readonly [term: Term, firstIndex: LogIndex, crc: number];

/** Stands for a checksum that is not known. */
export const unknownCrc = -1;

export interface ReportQuestion {
  /** The monotonic clock of the asking node. */
  readonly askedMs: number;
  /** The last entry that the asking node knows to be committed. */
  readonly index: LogIndex;
  readonly term: Term;
  /** Only a leader is to answer, after a majority has confirmed that it leads. */
  readonly wantsConfirmation: boolean;
}

const standings = ["other", "leader", "confirmed-leader"] as const;

export interface Report {
  /** From the question. */
  readonly askedMs: number;
  readonly askedIndex: LogIndex;
  /** The machine's own clock. */
  readonly wallMs: number;
  readonly currentTerm: Term;
  readonly standing: (typeof standings)[number];
  readonly commitIndex: LogIndex;
  /** The sender's log is committed and synced up to here. */
  readonly securedIndex: LogIndex;
  /** The asking node has acknowledged the entries up to here, as far as the sender knows. */
  readonly acknowledgedIndex: LogIndex;
  /** The sender's last entry whose index and term are at most those of the question. Its term and its checksum may be unknown: 0 and -1. */
  readonly nearestIndex: LogIndex;
  readonly nearestTerm: Term;
  readonly nearestCrc: number;
  /** Grows with the sender's membership. 0 if the asking node is not in it. */
  readonly membershipRank: number;
  /** Empty unless the asking node needs them. */
  readonly terms: readonly TermStart[];
}

/** The most terms that a node remembers and sends. */
export const termStartsMax = 256;
const passwordHashBytes = 32;

/** The header of a question, which has no body. */
export function encodeReportQuestion(question: ReportQuestion): HeaderField[] {
  return [question.askedMs, question.index, question.term, question.wantsConfirmation];
}

/** The question in a frame, or what is wrong with it. */
export function decodeReportQuestion(
  fields: readonly HeaderField[],
  bodyBytes: number,
): ReportQuestion | string {
  const reader = new FieldReader(fields);
  const question: ReportQuestion = {
    askedMs: reader.count("askedMs"),
    index: reader.count("index"),
    term: reader.count("term"),
    wantsConfirmation: reader.boolean("wantsConfirmation"),
  };
  return reader.result(question, bodyBytes);
}

/** The header and the body of an answer. */
export function encodeReport(
  report: Report,
  hasTermCrcs: boolean,
): [fields: HeaderField[], body: Uint8Array[]] {
  const fields = [
    ...[report.askedMs, report.askedIndex, report.wallMs, report.currentTerm],
    ...[standings.indexOf(report.standing), report.commitIndex, report.securedIndex],
    ...[report.acknowledgedIndex, report.nearestIndex, report.nearestTerm, report.nearestCrc + 1],
    report.membershipRank,
    ...(hasTermCrcs ? [true] : []),
  ];
  const numbers = report.terms.flatMap(([term, index, crc]) =>
    hasTermCrcs ? [term, index, crc + 1] : [term, index],
  );
  const body = Buffer.alloc(numbers.length * 8);
  for (const [at, number] of numbers.entries()) body.writeDoubleLE(number, at * 8);
  return [fields, body.length === 0 ? [] : [body]];
}

/** The answer in a frame, or what is wrong with it. */
export function decodeReport(fields: readonly HeaderField[], body: Uint8Array): Report | string {
  const reader = new FieldReader(fields);
  const report: Report = {
    askedMs: reader.count("askedMs"),
    askedIndex: reader.count("askedIndex"),
    wallMs: reader.count("wallMs"),
    currentTerm: reader.count("currentTerm"),
    standing: standings[reader.integer("standing", 0, standings.length - 1)] ?? "other",
    commitIndex: reader.count("commitIndex"),
    securedIndex: reader.count("securedIndex"),
    acknowledgedIndex: reader.count("acknowledgedIndex"),
    nearestIndex: reader.count("nearestIndex"),
    nearestTerm: reader.count("nearestTerm"),
    nearestCrc: reader.integer("nearestCrc", 0, 2 ** 32) - 1,
    membershipRank: reader.count("membershipRank"),
    terms: termStartsIn(body, reader),
  };
  return reader.result(report, 0);
}

/** The hash in a password frame as hex digits, or "" for none. Null if the frame is malformed. */
export function decodePassword(fields: readonly HeaderField[], body: Uint8Array): string | null {
  const isValid = fields.length === 0 && (body.length === 0 || body.length === passwordHashBytes);
  return isValid ? Buffer.from(body).toString("hex") : null;
}

/** The member and the address in an address frame. Null if the frame is malformed. */
export function decodeMemberAddress(
  [id, ...rest]: readonly HeaderField[],
  body: Uint8Array,
): (PeerAddress & { readonly id: NodeId }) | null {
  const address = claimedAddress({ address: Buffer.from(body).toString("latin1") });
  return typeof id === "number" && isNodeId(id) && rest.length === 0 && address !== null
    ? { ...address, id }
    : null;
}

function termStartsIn(body: Uint8Array, reader: FieldReader): TermStart[] {
  const terms: TermStart[] = [];
  const view = new DataView(body.buffer, body.byteOffset, body.length);
  const hasCrcs = reader.hasMore && reader.boolean("hasTermCrcs");
  const termStartBytes = hasCrcs ? 24 : 16;
  const isWhole = body.length % termStartBytes === 0 && body.length <= termStartsMax * termStartBytes;
  for (let at = 0; isWhole && at < body.length; at += termStartBytes) {
    const crc = hasCrcs ? view.getFloat64(at + 16, true) : 0;
    terms.push([view.getFloat64(at, true), view.getFloat64(at + 8, true), crc]);
  }
  if (!isWhole || !terms.flat().every((number) => Number.isSafeInteger(number) && number >= 0))
    reader.fail("malformed terms");
  return terms.map(([term, index, crc]) => [term, index, crc - 1]);
}
