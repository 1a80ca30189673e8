// The reply that nobody reads: replicas that apply an entry whose client is connected elsewhere run the same handlers
// against this one. It keeps nothing.

import { recordGarbage } from "../base/command-garbage.ts";
import type { Reply } from "./reply.ts";

/** A handler leaves the garbage of a long reply also where nobody reads that. */
const textsPerRecord = 1024;
const garbagePerText = 256;

let textCount = 0;

function countText(): void {
  if (++textCount < textsPerRecord) return;
  textCount = 0;
  recordGarbage(textsPerRecord * garbagePerText);
}

class NoReply implements Reply {
  readonly protocol = 2;
  readonly errorCount = 0;
  readonly lastError = "";
  ok(): void {}
  simple(): void {}
  error(): void {}
  integer(): void {}
  bulk(): void {
    countText();
  }
  bulkSlice(): void {
    countText();
  }
  nil(): void {}
  nilArray(): void {}
  array(): void {}
  map(): void {}
  set(): void {}
  push(): void {}
  double(): void {}
  doubleText(): void {}
  boolean(): void {}
  bigNumber(): void {}
  verbatim(): void {}
}

/** Drops everything, so one serves all. */
export const noReply: Reply = new NoReply();
