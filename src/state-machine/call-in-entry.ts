// A command of the log as a replica runs it from the entry's bytes. The object is reused for the next command.

import type { ArgumentViews } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import type { CallReport } from "../engine/call-report.ts";
import { type Call, nobody, type Returnable } from "../engine/call.ts";
import type { DataCommand } from "../engine/command.ts";
import type { PassedFrom } from "../engine/requests/request.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Caller } from "../keyspace/waiters.ts";
import { BatchItem } from "./batch-reader.ts";

export class CallInEntry implements Call {
  readonly item = new BatchItem();
  readonly views: ArgumentViews = this.item.views;
  command!: DataCommand;
  dbIndex = 0;
  caller: Caller = nobody;
  returnable: Returnable = "no";
  report: CallReport | null = null;

  get args(): readonly string[] {
    return this.views.strings;
  }

  get origin(): PassedFrom | null {
    return this.item.origin;
  }

  get hasOrigin(): boolean {
    return this.item.hasOrigin;
  }

  /** Becomes the command at `offset` of `body`. */
  read(body: Uint8Array, offset: number, commands: CommandTable): void {
    const { item, views } = this;
    item.read(body, offset);
    const found = commands.match(views.all);
    if (found?.command.scope !== "data") assert(false, `the logged command ${this.args[0]} known here`);
    this.command = found.command;
    this.dbIndex = item.dbIndex;
    this.caller = item.caller;
    this.returnable = item.returnable;
    this.report = null;
  }
}
