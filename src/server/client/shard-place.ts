// One command of a client that uses several shards, from when it is taken until its reply has its turn.

import type { SlottedCall } from "../../engine/slots/ownership.ts";
import type { Request } from "../../node/requests/request.ts";
import type { Client } from "./client.ts";
import type { ForwardedCall } from "./forwarded-call.ts";

/** The client, or what stands for it while one command takes the place of another. */
export type Asker = Client | ForwardedCall;

export interface Place {
  readonly asker: Asker;
  readonly request: Request;
  /** Of its arguments. */
  readonly sizeBytes: number;
  /** What the shard is asked, which may be the same in other words. */
  call: SlottedCall;
  /** As its shard has it; null while it has yet to be sent, or to be sent again. */
  sent: Request | null;
  answer: Uint8Array | null;
  /** It has come back unexecuted, and has to be sent again. */
  isReturned: boolean;
  /** The error with which it came back; null when it came back without one, and all behind it too. */
  refusal: Uint8Array | null;
  /** The answer is that of this node. */
  isFromHere: boolean;
  /** How often its answer was to ask elsewhere, or otherwise. */
  detours: number;
  /** This node has caught up with its leader, to look for a script that the other shard lacks. */
  hasCaughtUp: boolean;
  /** This node has delivered the messages that were published before the answer was made. */
  hasMessages: boolean;
  /** When it came back first; 0 for never. */
  returnedMs: number;
}

/** For a command that has just been taken. */
export function placeOf(asker: Asker, request: Request): Place {
  const { command, args, dbIndex, slot, slotPins } = request;
  return {
    asker,
    request,
    sizeBytes: args.reduce((sum, { length }) => sum + length, 0),
    call: { command, args, dbIndex, slot, slotPins },
    sent: null,
    answer: null,
    isReturned: false,
    refusal: null,
    isFromHere: false,
    detours: 0,
    hasCaughtUp: false,
    hasMessages: false,
    returnedMs: 0,
  };
}
