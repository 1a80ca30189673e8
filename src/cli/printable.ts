// Texts that came from elsewhere, on a terminal.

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
