// The console's lists of slow commands, busy keys and busy clients, of all nodes and gateways.

import type { ActivityView, Rates, Source } from "../../../health/activity-poller.ts";
import type { ShownActivity } from "../console-view.ts";
import { h, type Piece } from "./dom.ts";
import { section } from "./lists.ts";
import { agoText, countText, msText, sizeText } from "./words.ts";

const shownMax = 8;

/** Null if the user may not know them. */
export function slowCommandsView({ slowCommands }: ActivityView, nowMs: number): Piece | null {
  if (slowCommands === null) return null;
  const rows = slowCommands
    .slice(0, shownMax)
    .map((each) =>
      row(
        msText(each.micros / 1000),
        each.command,
        `${agoText(each.atSeconds, nowMs)}, from ${sourceText(each)}`,
      ),
    );
  return section("Slow commands", rows.length === 0 ? "None since the nodes started." : "", rows);
}

/** Null if the user may not know them. */
export function busiestKeysView({ keys, note }: ShownActivity): Piece | null {
  if (keys === null) return null;
  const rows = keys.slice(0, shownMax).map((each) => {
    const database = each.database === 0 ? "" : `database ${each.database}, `;
    const others = each.placeCount > 1 ? `, and on ${each.placeCount - 1} more` : "";
    return row(
      rateText(each),
      each.key,
      `${database}${costText(each)}, most from ${sourceText(each)}${others}`,
    );
  });
  return section("Busiest keys", rows.length === 0 ? `No key is in use. ${note}`.trim() : note, rows);
}

/** Null if the user may not know them. */
export function busiestClientsView({ clients }: ActivityView): Piece | null {
  if (clients === null) return null;
  const rows = clients
    .slice(0, shownMax)
    .map((each) =>
      row(rateText(each), clientText(each), `${viaText(each)}, user ${each.user}, ${costText(each)}`),
    );
  return section("Busiest clients", rows.length === 0 ? "No client sends commands." : "", rows);
}

function row(amount: string, subject: string, details: string): Piece {
  return h(
    "li",
    null,
    h("span", { class: "amount" }, amount),
    h("code", null, subject),
    h("small", null, details),
  );
}

function rateText({ commands }: Rates): string {
  return `${countText(commands)}/s`;
}

function costText({ bytes, micros }: Rates): string {
  return `${(micros / 10_000).toFixed(1)} % CPU, ${sizeText(bytes)}/s`;
}

function sourceText(source: Source): string {
  return `${clientText(source)} ${viaText(source)}`;
}

function viaText({ isGateway, via }: Source): string {
  return isGateway ? `through gateway ${via}` : `on node ${via}`;
}

function clientText({ address, name }: Source): string {
  return name === "" ? address || "a client" : `${address} (${name})`;
}
