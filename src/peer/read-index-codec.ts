// The two frames by which a follower learns from which state on it may answer the reads of its clients; neither has a body.
//
//   question   follower → leader   [number, term]
//   answer     leader → follower   [number, index, term there, wall clock], and from feature level 19 on 1 if it has unlogged seen-times

import type { LogIndex, Term } from "../raft/types.ts";
import { FieldReader } from "./header-codec.ts";
import type { HeaderField } from "./header-codec.ts";

export interface ReadIndexQuestion {
  /** Chosen by the follower; the answer repeats it. */
  readonly number: number;
  /** The term that the follower was in when it asked, and so after the reads had come. */
  readonly term: Term;
}

export interface ReadIndexAnswer {
  readonly number: number;
  /** Everything acknowledged before the question is in the log up to here; 0 when this node cannot tell. */
  readonly index: LogIndex;
  /** Of the entry at `index`. */
  readonly term: Term;
  /** What the leader's wall clock shows, in milliseconds since 1970: keys with a deadline by then are not to be seen. */
  readonly wallMs: number;
  /** The leader knows seen-times of consumers that are not in the log up to `index`. */
  readonly hasSeenTimes?: true;
}

/** The header of a question. */
export function encodeQuestion({ number, term }: ReadIndexQuestion): HeaderField[] {
  return [number, term];
}

/** The question in a frame, or what is wrong with it. */
export function decodeQuestion(
  fields: readonly HeaderField[],
  bodyBytes: number,
): ReadIndexQuestion | string {
  const reader = new FieldReader(fields);
  const question: ReadIndexQuestion = {
    number: reader.count("number", 1),
    term: reader.count("term"),
  };
  return reader.result(question, bodyBytes);
}

/** The header of an answer. */
export function encodeAnswer({ number, index, term, wallMs, hasSeenTimes }: ReadIndexAnswer): HeaderField[] {
  return hasSeenTimes === true ? [number, index, term, wallMs, 1] : [number, index, term, wallMs];
}

/** The answer in a frame, or what is wrong with it. */
export function decodeAnswer(fields: readonly HeaderField[], bodyBytes: number): ReadIndexAnswer | string {
  const reader = new FieldReader(fields);
  const answer: ReadIndexAnswer = {
    number: reader.count("number", 1),
    index: reader.count("index"),
    term: reader.count("term at the read index"),
    wallMs: reader.count("wall clock"),
    ...(fields.length > 4 && reader.count("seen-times") > 0 ? { hasSeenTimes: true } : {}),
  };
  return reader.result(answer, bodyBytes);
}
