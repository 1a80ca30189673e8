// The console's lists of slow commands, largest keys and past leaders.

import type { ConsoleView, LargestKeys } from "../console-view.ts";
import { h, type Piece } from "./dom.ts";
import { agoText, msText, sizeText } from "./words.ts";

const slowShown = 8;
const electionsShown = 6;

/** The newest first. */
export function slowCommandsView({ slowCommands, atMs }: ConsoleView): Piece | null {
  if (slowCommands === null) return null;
  return section("Slow commands", slowCommands.length === 0 ? "None since the nodes started." : "", [
    ...slowCommands
      .slice(0, slowShown)
      .map(({ ms, command, atSeconds, node, client }) =>
        h(
          "li",
          null,
          h("span", { class: "amount" }, msText(ms)),
          h("code", null, command),
          h("small", null, `${agoText(atSeconds, atMs)} on ${node}, from ${client}`),
        ),
      ),
  ]);
}

/** The list of the largest keys, with the progress of the scan. */
export function largestKeysView({ keys, seen }: LargestKeys): Piece {
  const progress = seen < 1 ? `Scanned ${Math.floor(seen * 100)} % of the keys so far.` : "";
  return section("Largest keys", keys.length === 0 && seen === 1 ? "There are no keys." : progress, [
    ...keys.map(({ key, bytes, type, database }) =>
      h(
        "li",
        { class: "short" },
        h("span", { class: "amount" }, sizeText(bytes)),
        h("code", null, key),
        h("small", null, database === 0 ? type : `${type} in database ${database}`),
      ),
    ),
  ]);
}

/** The newest first. */
export function electionsView({ elections, atMs }: ConsoleView): Piece {
  return section("Leaders", elections.length === 0 ? "No election since the nodes started." : "", [
    ...elections
      .slice(0, electionsShown)
      .map(({ leader, term, atSeconds }) =>
        h(
          "li",
          { class: "short" },
          h("span", { class: "amount" }, agoText(atSeconds, atMs)),
          h("span", null, leader),
          h("small", null, `term ${term}`),
        ),
      ),
  ]);
}

function section(title: string, note: string, rows: readonly Piece[]): Piece {
  return h(
    "section",
    { class: "list" },
    h("h2", null, title),
    note !== "" && h("p", { class: "note" }, note),
    rows.length > 0 && h("ul", null, rows),
  );
}
