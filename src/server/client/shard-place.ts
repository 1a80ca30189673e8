// One command of a client that uses several shards, from when it is taken until its reply has its turn.

import type { SlottedCall } from "../../engine/slots/ownership.ts";
import type { Request } from "../../node/requests/request.ts";
import type { Client } from "./client.ts";
import type { ForwardedCall } from "./forwarded-call.ts";

/** The client, or the requester of a command that is forwarded for it. */
export type Asker = Client | ForwardedCall;

export interface Place {
  readonly asker: Asker;
  readonly request: Request;
  /** The size of its arguments. */
  readonly sizeBytes: number;
  /** The call for the shard, which may be an equivalent of the client's, such as EVAL for EVALSHA. */
  call: SlottedCall;
  /** The request that its shard has; null while it has to be sent or resent. */
  sent: Request | null;
  answer: Uint8Array | null;
  /** It has come back unexecuted, and has to be sent again. */
  isReturned: boolean;
  /** The error with which it came back; null if it came back without one, together with all later commands. */
  refusal: Uint8Array | null;
  /** The answer is that of this node. */
  isFromHere: boolean;
  /** How often it has been redirected or replaced by an equivalent call. */
  detours: number;
  /** This node has caught up with its leader, to look for a script that the other shard lacks. */
  hasCaughtUp: boolean;
  /** This node has delivered the messages that were published before the answer was made. */
  hasMessages: boolean;
  /** When it came back first, plus the time for which leaders have held it back since; 0 for never. */
  returnedMs: number;
  /** When it was last sent again. */
  resentMs: number;
  /** How often in a row it has come back without an error, as from a node without a leader. */
  returnCount: number;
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
    resentMs: Infinity,
    returnCount: 0,
  };
}
