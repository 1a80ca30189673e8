// A *run* is consecutive single-key commands of one connection, still in the bytes in which they arrived. It is admitted, ordered and
// queued as one, and its commands become requests only for the moment in which each is logged or executed. A run with a write goes into
// an entry, and its reads are executed at their places in that.

import { ArgumentViews } from "../../base/argument-views.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { nobody } from "../../engine/call.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { RequestScanner } from "../../resp/request-scanner.ts";
import type { LongWait } from "./long-waits.ts";
import { Request, type Requester } from "./request.ts";

/** What a requester hands to the node. */
export type Submission = Request | Run;

const scanner = new RequestScanner();

/** It has at least one command from its submission until it has been executed. */
export class Run {
  readonly requester: Requester;
  readonly dbIndex: number;
  /** Its commands are `[from, to)` of these. Executing one moves `from` and lowers `count`. */
  readonly bytes: Uint8Array;
  from: number;
  to: number;
  count = 0;
  /** Some command is a write. */
  isWrite = false;
  /** Of its writes. */
  caller: Caller = nobody;
  /** As `Request.longWait`, for its first write. */
  longWait: LongWait | null = null;
  readonly #commands: CommandTable;
  #isAnswered = false;
  #ownsBytes = false;

  constructor(
    client: Requester & { readonly dbIndex: number },
    bytes: Uint8Array,
    from: number,
    commands: CommandTable,
  ) {
    this.requester = client;
    this.dbIndex = client.dbIndex;
    this.from = this.to = from;
    this.bytes = bytes;
    this.#commands = commands;
  }

  /** Adds the command that follows, up to `end`. */
  add(end: number, isWrite: boolean): void {
    this.to = end;
    this.count++;
    if (isWrite) this.isWrite = true;
  }

  /** Makes a `reusableRequest` the command at `offset`, and returns where that ends. */
  read(offset: number, request: Request): number {
    const views = request.views!;
    const end = scanner.scan(this.bytes, offset, views, Infinity);
    const { command, isWrite } = this.#commands.match(views.all)!;
    request.requester = this.requester;
    request.command = command as DataCommand;
    request.dbIndex = this.dbIndex;
    request.isWrite = isWrite;
    request.caller = isWrite ? this.caller : nobody;
    request.soleKey = views.all[1]!;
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
  request.views = new ArgumentViews();
  return request;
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

function copyOf({ requester, command, args, dbIndex, isWrite, endedRun }: Request): Request {
  const request = new Request(requester, command, args, dbIndex, isWrite);
  request.endedRun = endedRun;
  return request;
}

/** How many commands they are. */
export function commandCountOf(submissions: readonly Submission[]): number {
  let count = 0;
  for (let at = 0; at < submissions.length; at++) count += submissions[at]!.count;
  return count;
}
