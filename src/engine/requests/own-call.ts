// A command that the node issues itself. It takes the same path as a client's command, and its reply goes to a callback.

import { assert } from "../../base/assert.ts";
import { asBytes, type ByteRange } from "../../base/byte-range.ts";
import type { DataCommand } from "../command.ts";
import type { CommandTable } from "../table.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import { ReplyParser, type ReplyValue } from "../../resp/reply-parser.ts";
import { type Author, type Disposition, type Done, Request, type Requester } from "./request.ts";
import { OpenRequests } from "./open-requests.ts";

/** `encoded` is valid during the call, and null if the request was returned unexecuted. `isFromHere`: this node has executed it. */
type Replied = (encoded: Uint8Array | null, request: Request, isFromHere: boolean) => void;

/** The requester of one command at a time. Until `userId` is set, that runs with the node's own permissions. */
export class OwnCall implements Requester {
  readonly reply = new ReplyBuffer();
  userId = "";
  noTouch = true;
  author: Author | null = null;
  isClosed = false;
  needsOutcome = false;
  pop: Requester["pop"] = undefined;
  readonly open = new OpenRequests();
  replied: Replied;

  constructor(replied: Replied) {
    this.replied = replied;
  }

  answered(request: Request): void {
    this.replied(this.reply.takeAll(), request, true);
  }

  takeBack(request: Request): void {
    this.replied(null, request, false);
  }

  answeredByLeader(request: Request, encodedReply: Uint8Array | ByteRange): void {
    this.replied(asBytes(encodedReply), request, false);
  }
}

/** The write of a command that no rule of admission applies to. `done` gets its encoded reply, or null if it was not executed. */
export function ownWrite(
  command: DataCommand,
  args: readonly string[],
  done: (encoded: Uint8Array | null) => void,
  dbIndex = 0,
): Request {
  return new Request(new OwnCall(done), command, args, dbIndex, true);
}

/** What these commands need of the node. */
export interface CommandTaker {
  readonly disposition: Disposition;
  waitRefusal(): string;
  writeRefusal(request: Request): string | null;
  submitRead(request: Request): void;
  submitWrite(request: Request): boolean;
  submitProxied(request: Request): boolean;
  forget(requester: Requester): void;
}

/** What these commands need of a member. */
export interface LeadingMember {
  readonly disposition: Disposition;
  readonly waitRefusal: string;
  readonly replica: Pick<CommandTaker, "submitRead" | "submitWrite">;
  writeRefusal(request: Request): string | null;
}

/** Takes commands only while the member leads. */
export function ownClientOf(member: LeadingMember): CommandTaker {
  return {
    disposition: member.disposition === "serve" ? "serve" : "refuse",
    waitRefusal: () => member.waitRefusal,
    writeRefusal: (request) => member.writeRefusal(request),
    submitRead: (request) => member.replica.submitRead(request),
    submitWrite: (request) => member.replica.submitWrite(request),
    submitProxied: () => false,
    forget: () => undefined,
  };
}

/** As `CallsPort.write`. */
export function writeAs(
  node: CommandTaker,
  commands: CommandTable,
  args: readonly string[],
  done: Done,
): void {
  askAs(node, commands, { args, dbIndex: 0 }, (answer) => done(answer.kind === "error" ? answer.text : null));
}

/** As `CallsPort.ask`. */
export function askAs(
  node: CommandTaker,
  commands: CommandTable,
  { args, dbIndex }: { readonly args: readonly string[]; readonly dbIndex: number },
  done: (answer: ReplyValue) => void,
): void {
  const found = commands.lookup(args);
  assert(found.kind === "command" && found.command.scope === "data", "a data command");
  const refuse = (text: string): void => done({ kind: "error", text });
  const { disposition } = node;
  const call = new OwnCall((answer) => {
    // A follower and its leader keep a record of each requester.
    if (disposition !== "serve") node.forget(call);
    if (answer === null) refuse(node.waitRefusal());
    else done(valueOf(answer));
  });
  const { isWrite } = found;
  const request = new Request(call, found.command, args, dbIndex, isWrite);
  if (disposition === "serve") {
    const refusal = isWrite ? node.writeRefusal(request) : null;
    if (refusal !== null) return refuse(refusal);
    if (!isWrite) return node.submitRead(request);
    if (node.submitWrite(request)) return;
  } else if ((disposition === "proxy" || disposition === "redirect") && node.submitProxied(request)) return;
  node.forget(call);
  refuse(node.waitRefusal());
}

/** The replies come from this cluster, so their size is not limited. */
const replyLimits = { maxDepth: 64, maxReplyBytes: Number.MAX_SAFE_INTEGER };

function valueOf(encoded: Uint8Array): ReplyValue {
  const parser = new ReplyParser(replyLimits);
  parser.push(encoded);
  const value = parser.next();
  assert(value !== null, "a whole reply");
  return value;
}
