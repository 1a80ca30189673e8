// What the pages say about single commands. A difference from Redis is written once, as a row of a table with the header
// `| commands | what differs |` on any page, and the command reference repeats it for each command in the row's first cell.

import { basename } from "node:path";
import type { Page } from "./pages.ts";

export interface CommandNote {
  /** The code spans of the first cell, such as `GET` or `CLIENT KILL`. */
  readonly titles: readonly string[];
  /** Markdown whose links work from any page under docs/. */
  readonly text: string;
}

/** The rows of all tables that have the line `header`. */
export function notesUnder(header: string, pages: readonly Page[]): readonly CommandNote[] {
  return pages.flatMap(({ path, prose }) =>
    prose
      .split("\n\n")
      .flatMap((paragraph) => paragraph.split(`${header}\n`)[1]?.split("\n").slice(1) ?? [])
      .filter((line) => line.startsWith("| "))
      .map((row) => {
        const [first = "", ...others] = row.slice(2, -2).split(" | ");
        return {
          titles: [...first.matchAll(/`([^`]+)`/g)].map(([, title = ""]) => title),
          text: others.join(" | ").replaceAll("](#", `](${basename(path)}#`),
        };
      }),
  );
}

/** The differences of single commands from Redis. */
export function differencesIn(pages: readonly Page[]): readonly CommandNote[] {
  return notesUnder("| commands | what differs |", pages);
}
