// What the pages say about single commands. A difference from Redis is written once, as a row of a table with the header
// `| commands | what differs |` on any page, and the command reference links to it from each command in the row's first cell.

import { basename } from "node:path";
import { anchorOf, type Page } from "./pages.ts";

export interface CommandNote {
  /** The code spans of the first cell, such as `GET` or `CLIENT KILL`. */
  readonly titles: readonly string[];
  /** The page and the heading above the row, as a link from another page of the reference. */
  readonly link: string;
}

/** The rows of all tables that have the line `header`. */
export function notesUnder(header: string, pages: readonly Page[]): readonly CommandNote[] {
  return pages.flatMap(({ path, prose }) =>
    prose.split(/^#+ /m).flatMap((section) => {
      const link = `${basename(path)}#${anchorOf(section.slice(0, section.indexOf("\n")))}`;
      return section
        .split("\n\n")
        .flatMap((paragraph) => paragraph.split(`${header}\n`)[1]?.split("\n").slice(1) ?? [])
        .filter((line) => line.startsWith("| "))
        .map((row) => ({ titles: codeSpansIn(row.slice(2).split(" | ")[0] ?? ""), link }));
    }),
  );
}

function codeSpansIn(cell: string): string[] {
  return [...cell.matchAll(/`([^`]+)`/g)].map(([, span = ""]) => span);
}

/** The differences of single commands from Redis. */
export function differencesIn(pages: readonly Page[]): readonly CommandNote[] {
  return notesUnder("| commands | what differs |", pages);
}
