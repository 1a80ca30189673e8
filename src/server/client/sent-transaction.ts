// A transaction that has arrived whole in one chunk, from its first command to its EXEC. It stays in those bytes, and is read as the one
// command that the log has for a transaction (engine/transactions/codec.ts).

import { ArgumentViews, viewedArgumentsMax } from "../../base/argument-views.ts";
import type { ByteRange } from "../../base/byte-range.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import type { CommandTable } from "../../engine/table.ts";
import { executeName, transactionOf } from "../../engine/transactions/codec.ts";
import type { QueuedCommand } from "../../engine/transactions/transaction.ts";
import type { Request } from "../../node/requests/request.ts";
import type { RunFormat } from "../../node/requests/run.ts";

const name = bytesOf(executeName);
/** For the number of a database, and for a count of arguments. */
const numerals = Array.from({ length: viewedArgumentsMax + 1 }, (_, number) => bytesOf(String(number)));

/** The format of a run with one command. */
export class SentTransaction implements RunFormat {
  readonly commands: CommandTable;
  /** How many commands it has. */
  length = 0;
  /** Where its EXEC ends in the chunk. */
  end = 0;
  readonly #bytes: Buffer;
  readonly #dbIndex: number;
  /** For each command its count of arguments, then the offset and the length of each. */
  readonly #places: number[] = [];
  /** Of the one command: its name and the count of watched keys, then the calls. */
  #argumentCount = 2;

  constructor(commands: CommandTable, bytes: Buffer, dbIndex: number) {
    this.commands = commands;
    this.#bytes = bytes;
    this.#dbIndex = dbIndex;
  }

  /** Adds a command that lies in the chunk. False if the transaction then has too many arguments for views. */
  add({ all }: ArgumentViews): boolean {
    this.#argumentCount += 2 + all.length;
    this.length++;
    this.#places.push(all.length);
    for (let at = 0; at < all.length; at++) this.#places.push((all[at] as ByteRange).from, all[at]!.length);
    return this.#argumentCount <= viewedArgumentsMax;
  }

  read(_bytes: Buffer, _offset: number, request: Request): number {
    request.origin = null;
    request.forwardedId = -1;
    this.#fill(request.views!);
    return this.end;
  }

  /** Its commands with strings, to dispatch them again or to show them. */
  *[Symbol.iterator](): Iterator<QueuedCommand> {
    const views = new ArgumentViews();
    this.#fill(views);
    for (const call of transactionOf(views.strings)!.calls) {
      const { command, isWrite } = this.commands.match(call.args)!;
      yield { ...call, command, isWrite };
    }
  }

  #fill(views: ArgumentViews): void {
    const places = this.#places;
    views.begin(this.#argumentCount);
    views.set(0, name, 0, name.length);
    setNumeral(views, 1, 0);
    for (let index = 2, at = 0; at < places.length;) {
      const count = places[at++]!;
      setNumeral(views, index++, this.#dbIndex);
      setNumeral(views, index++, count);
      for (let left = count; left > 0; left--, at += 2)
        views.set(index++, this.#bytes, places[at]!, places[at + 1]!);
    }
  }
}

function setNumeral(views: ArgumentViews, index: number, number: number): void {
  views.set(index, numerals[number]!, 0, numerals[number]!.length);
}
