// Arguments as the ranges that a socket or the log would give.

import { ArgumentViews, viewedArgumentsMax } from "../../src/base/argument-views.ts";
import type { DataCommand } from "../../src/engine/command.ts";

/** The arguments lie side by side, so that reading beyond one of them shows. */
export function viewsOf(args: readonly string[], views = new ArgumentViews()): ArgumentViews {
  const bytes = Buffer.from(args.join(""), "latin1");
  views.begin(args.length);
  let from = 0;
  for (const [index, { length }] of args.entries()) {
    views.set(index, bytes, from, length);
    from += length;
  }
  return views;
}

/** For every other `number`, the views for a handler that takes bytes: it must do the same with both forms. */
export function viewsFor(
  command: DataCommand,
  args: readonly string[],
  number: number,
): ArgumentViews | null {
  const isShort = args.length <= viewedArgumentsMax && args.every(({ length }) => length < 100_000);
  return command.runOnBytes !== undefined && number % 2 === 0 && isShort ? viewsOf(args) : null;
}
