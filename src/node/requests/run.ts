// A *run* is consecutive single-key commands of one connection, still in the bytes in which they arrived. It is admitted, ordered and
// queued as one, and its commands become requests only for the moment in which each is logged or executed. A run with a write goes into
// an entry, and its reads are executed at their places in that. A transaction of such commands is a run of one command.

import { ArgumentViews } from "../../base/argument-views.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { nobody } from "../../engine/call.ts";
import type { DataCommand, RunnableCommand } from "../../engine/command.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import type { LongWait } from "./long-waits.ts";
import { Request, type Requester } from "./request.ts";

/** What a requester hands to the node. */
export type Submission = Request | Run;

/** Which commands may be in a run. */
export type RunScope = "none" | "reads" | "all";

/** How a leader takes runs. */
export interface RunIntake {
  scopeFor(requester: Requester): RunScope;
  /** The cluster's feature level has the command, and this shard serves its key. */
  admits(command: RunnableCommand, dbIndex: number, key: ByteString): boolean;
  /** False if it has to wait for earlier reads of its requester. */
  submitWrites(run: Run): boolean;
  /** `isAlone`: the requester has nothing else under way or waiting, so that they may be answered at once. */
  submitReads(run: Run, isAlone: boolean): void;
}

/** How the commands of a run are encoded. */
export interface RunFormat {
  readonly commands: CommandTable;
  /** Gives `request.views` the command at `offset` of `bytes`, and returns where that ends. It sets `origin` and `forwardedId` too. */
  read(bytes: Buffer, offset: number, request: Request): number;
}

/** It has at least one command from its submission until it has been executed. */
export class Run<Who extends Requester = Requester> {
  readonly requester: Who;
  readonly dbIndex: number;
  /** Its commands are `[from, to)` of these. Executing one moves `from` and lowers `count`. */
  readonly bytes: Buffer;
  from = 0;
  to = 0;
  count = 0;
  /** Some command is a write. */
  isWrite = false;
  /** Of its writes. */
  caller: Caller = nobody;
  /** As `Request.longWait`, for its first write. */
  longWait: LongWait | null = null;
  readonly #format: RunFormat;
  #isAnswered = false;
  #ownsBytes = false;

  constructor(requester: Who, dbIndex: number, bytes: Buffer, format: RunFormat) {
    this.requester = requester;
    this.dbIndex = dbIndex;
    this.bytes = bytes;
    this.#format = format;
  }

  /** Adds the command in `[from, end)`, which follows the last one. */
  add(from: number, end: number, isWrite: boolean): void {
    if (this.count === 0) this.from = from;
    this.to = end;
    this.count++;
    if (isWrite) this.isWrite = true;
  }

  /** Makes a `reusableRequest` the command at `offset`, and returns where that ends. */
  read(offset: number, request: Request): number {
    const views = request.views!;
    const end = this.#format.read(this.bytes, offset, request);
    const { command, isSingleKey, isWrite } = this.#format.commands.match(views.all)!;
    request.requester = this.requester;
    request.command = command as DataCommand;
    request.dbIndex = this.dbIndex;
    request.isWrite = isWrite;
    request.caller = isWrite ? this.caller : nobody;
    if (!isWrite) request.origin = null;
    request.soleKey = isSingleKey ? views.all[1]! : null;
    request.endedRun = end === this.to ? this : null;
    request.slot = request.longWait = request.report = null;
    request.tookMs = 0;
    return end;
  }

  /** Nobody but this run and earlier ones of its requester reads `bytes` any more: they are freed with its last reply. */
  takeBytes(): void {
    this.#ownsBytes = true;
    if (this.#isAnswered) freeBytes(this.bytes);
  }

  /** The reply to its last command has been written, and so have all earlier ones of its requester. */
  answered(): void {
    this.#isAnswered = true;
    if (this.#ownsBytes) freeBytes(this.bytes);
  }
}

/** A request for `Run.read`. It has no requester and no command before that. */
export function reusableRequest(): Request {
  const request = new Request(undefined as never, undefined as never, [], 0, false);
  const views = new ArgumentViews();
  request.views = views;
  // Other requests have a plain field, which is copied when they are spread.
  return Object.defineProperty(request, "args", { get: () => views.strings });
}

/** Makes a `reusableRequest` drop its client and run, which may hold much memory. */
export function clearRequest(request: Request): void {
  request.requester = undefined as never;
  request.endedRun = null;
}

const visited = reusableRequest();

/** Whether `test` holds for some command. It must not keep the request, or call this function. */
export function someRequest(submission: Submission, test: (request: Request) => boolean): boolean {
  if (submission instanceof Request) return test(submission);
  let isFound = false;
  for (let at = submission.from; at < submission.to && !isFound;) {
    at = submission.read(at, visited);
    isFound = test(visited);
  }
  clearRequest(visited);
  return isFound;
}

/** A request of its own for each command, for those that are refused, handed back or passed on. */
export function requestsOf(submissions: readonly Submission[]): Request[] {
  const requests: Request[] = [];
  for (const submission of submissions)
    someRequest(submission, (each) => {
      requests.push(each === submission ? each : copyOf(each));
      return false;
    });
  return requests;
}

function copyOf({ requester, command, args, dbIndex, isWrite, endedRun, forwardedId }: Request): Request {
  const request = new Request(requester, command, args, dbIndex, isWrite);
  request.endedRun = endedRun;
  request.forwardedId = forwardedId;
  return request;
}

/** How many commands they are. */
export function commandCountOf(submissions: readonly Submission[]): number {
  let count = 0;
  for (let at = 0; at < submissions.length; at++) count += submissions[at]!.count;
  return count;
}
