// Questions that only the leader of a shard can answer, and that are no data commands. They are link calls (forwarding/link-calls.ts), and
// their replies are integers:
//
//   raft.wait wanted timeout     as WAIT on the leader
//   raft.headroom                the bytes that may be added before writes get OOM; negative if they get it now
//   raft.nowrites { command name }   1 if all these calls of functions and scripts declare that they do not write
//   cancel request-id            no reply; ends a wait
//
// A node that does not lead returns the question.

import { stringsOf } from "../../base/argument-views.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { callsNoWritesScript } from "../../commands/scripting/no-writes.ts";
import type { Disposition } from "../../engine/requests/request.ts";
import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import { integerReply } from "../../engine/slots/encoded-replies.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { LeaderRequest } from "../../forwarding/link-calls.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { ProxyRequest, ProxyResponse } from "../../peer/proxy-codec.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { CopyWaits, WantedCopies } from "./copy-waits.ts";

export const waitWord = "raft.wait";
export const headroomWord = "raft.headroom";
export const noWritesWord = "raft.nowrites";

/** How a node or a gateway asks. */
export interface ShardLeaders {
  /** As `LinkCalls.askLeader`. Null, without a call, if the shard's feature level has no such questions. */
  ask(
    shardId: ShardId,
    question: Omit<LeaderRequest, "link">,
    done: (outcome: CallOutcome) => void,
  ): (() => void) | null;
}

interface AnsweringMember {
  readonly copyWaits: CopyWaits;
  readonly disposition: Disposition;
  readonly limits: { readonly headroomBytes: number };
  readonly replica: { readonly stateMachine: { readonly keyspace: Keyspace } };
}

/** The response to `raft.headroom` or `raft.nowrites`. */
export function answerAtOnce(
  { disposition, limits, replica }: AnsweringMember,
  commands: CommandTable,
  { args, requestId }: Pick<ProxyRequest, "args" | "requestId">,
): ProxyResponse {
  if (disposition !== "serve") return { kind: "notExecuted", requestId };
  const [word, ...texts] = stringsOf(args);
  if (word === headroomWord) return integerResponse(requestId, limits.headroomBytes);
  for (let at = 0; at < texts.length; at += 2) {
    const call = [texts[at]!, texts[at + 1] ?? "", "0"];
    const command = commands.match(call)?.command;
    if (
      command?.scope !== "data" ||
      !callsNoWritesScript({ command, args: call }, replica.stateMachine.keyspace)
    )
      return integerResponse(requestId, 0);
  }
  return integerResponse(requestId, 1);
}

function integerResponse(requestId: number, value: number): ProxyResponse {
  return { kind: "reply", requestId, bytes: bytesOf(integerReply(value)) };
}

/** The answering side; one for each member. */
export class LeaderAnswers {
  readonly #member: AnsweringMember;
  readonly #commands: CommandTable;
  /** By link, its open waits by request id. */
  readonly #waits = new WeakMap<object, Map<number, object>>();

  constructor(member: AnsweringMember, commands: CommandTable) {
    this.#commands = commands;
    this.#member = member;
  }

  /** Takes a link call of `asker`; false if it is no such question. */
  take(
    asker: object,
    { args, requestId }: ProxyRequest,
    respond: (response: ProxyResponse) => void,
  ): boolean {
    const [word, ...texts] = stringsOf(args);
    const [first = 0, second = 0] = texts.map((text) => parseSafeInteger(text) ?? 0);
    const answer = (count: number): void => respond(integerResponse(requestId, count));
    if (word === "cancel") this.#cancel(asker, first);
    else if (word === headroomWord) respond(answerAtOnce(this.#member, this.#commands, { args, requestId }));
    else if (word !== waitWord) return false;
    else if (this.#member.disposition !== "serve") respond({ kind: "notExecuted", requestId });
    else this.#wait(asker, requestId, { wanted: first, timeoutMs: second }, answer);
    return true;
  }

  /** The link has ended. */
  forget(asker: object): void {
    for (const requestId of this.#waits.get(asker)?.keys() ?? []) this.#cancel(asker, requestId);
  }

  #wait(asker: object, requestId: number, copies: WantedCopies, answer: (count: number) => void): void {
    const waits = this.#waits.get(asker) ?? new Map<number, object>();
    const who = {};
    this.#waits.set(asker, waits.set(requestId, who));
    this.#member.copyWaits.add(who, copies, (count) => waits.delete(requestId) && answer(count));
  }

  #cancel(asker: object, requestId: number): void {
    const who = this.#waits.get(asker)?.get(requestId);
    if (who !== undefined && this.#waits.get(asker)!.delete(requestId)) this.#member.copyWaits.unblock(who);
  }
}
