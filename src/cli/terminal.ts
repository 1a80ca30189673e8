// What subcommands print on a terminal, and ask there.

import { format } from "node:util";
import { escapeControls, escapeControlsInLines } from "../base/control-characters.ts";

/** `text` on one line, without control characters. */
export function printable(text: string): string {
  return escapeControls(text);
}

/** From now on `log` and `error` print no control characters but line feeds. Subcommands print names and errors from files, nodes and stores. */
export function escapeOutputOf(output: Pick<Console, "error" | "log">): void {
  for (const method of ["log", "error"] as const) {
    const print = output[method].bind(output);
    output[method] = (...values: readonly unknown[]) => print(escapeControlsInLines(format(...values)));
  }
}

/** Lines in which each column is as wide as its longest cell. */
export function tableOf(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd(),
  );
}

/** Whether the answer to `question` is yes. Without a terminal it is no, and the subcommand `name` says so. */
export function isConfirmed(name: string, question: string): boolean {
  if (process.stdin.isTTY) return confirm(question);
  console.error(`vlot ${name}: cannot ask for confirmation without a terminal; use --yes.`);
  return false;
}

/** `1 entry`, `2 entries`. */
export function counted(count: number, one: string, many: string): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** A number in a table, or a dash if it is unknown. */
export function cellOf(value: number | null, textOf: (value: number) => string = String): string {
  return value === null ? "-" : textOf(value);
}
