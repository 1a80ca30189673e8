// A pipeline that a follower has forwarded, as a run on the leader.

import { ArgumentViews } from "../../base/argument-views.ts";
import type { CommandTable } from "../../engine/table.ts";
import { idOfGroupedRequest, readGroupedRequest, type RequestGroup } from "../../peer/proxy-decoder.ts";
import type { NodeId } from "../../raft/types.ts";
import type { Request, Requester } from "../requests/request.ts";
import { Run, type RunFormat, type RunIntake } from "../requests/run.ts";

export interface RunReceiver {
  readonly commands: CommandTable;
  readonly runs: RunIntake;
}

const views = new ArgumentViews();

/** Submits all of `group`, which comes from node `from`, as one run. False if its requests have to be submitted one by one. */
export function submitGroup(
  { commands, runs }: RunReceiver,
  requester: Requester,
  from: NodeId,
  group: RequestGroup,
): boolean {
  const scope = runs.scopeFor(requester);
  if (scope === "none") return false;
  // The frame's memory is reused.
  const bytes = Buffer.from(group.bytes);
  const run = new Run(requester, group.dbIndex, bytes, new GroupFormat(commands, from, group));
  while (run.to < bytes.length) {
    const end = readGroupedRequest(bytes, run.to, group.headBytes, views);
    const found = commands.match(views.all);
    if (found === null || !found.isSingleKey || (found.isWrite && scope === "reads")) return false;
    if (!runs.admits(found.command, group.dbIndex, views.all[1]!)) return false;
    run.add(run.to, end, found.isWrite);
  }
  if (run.isWrite) return runs.submitWrites(run);
  runs.submitReads(run, false);
  return true;
}

class GroupFormat implements RunFormat {
  readonly commands: CommandTable;
  readonly #headBytes: number;
  /** Of the command that was read last; null if the log is not to record it. */
  readonly #origin: { readonly node: NodeId; requestId: number } | null;

  constructor(commands: CommandTable, node: NodeId, { headBytes, requestId, term }: RequestGroup) {
    this.commands = commands;
    this.#headBytes = headBytes;
    this.#origin = term === 0 ? null : { node, requestId };
  }

  read(bytes: Buffer, offset: number, request: Request): number {
    request.forwardedId = idOfGroupedRequest(bytes, offset);
    if (this.#origin !== null) this.#origin.requestId = request.forwardedId;
    request.origin = this.#origin;
    return readGroupedRequest(bytes, offset, this.#headBytes, request.views!);
  }
}
