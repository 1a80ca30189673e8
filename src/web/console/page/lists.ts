// The console's lists of largest keys, past leaders and gateways.

import type { GatewayLoad } from "../../../health/gateway-view.ts";
import type { ConsoleView, LargestKeys } from "../console-view.ts";
import { h, type Piece } from "./dom.ts";
import { agoText, countText, msText, sizeText, spanText } from "./words.ts";

const electionsShown = 6;
const gatewaysShown = 20;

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

/** Those with a problem first, then those with errors; null without gateways. */
export function gatewaysView({ gateways }: Pick<ConsoleView, "gateways">): Piece | null {
  if (gateways.length === 0) return null;
  const note = `${gatewaysShown} of ${countText(gateways.length)} are shown; vlot status lists all.`;
  const rows = gateways
    .toSorted(
      (a, b) =>
        Number(b.problem !== "") - Number(a.problem !== "") ||
        (b.load?.errorsPerSecond ?? 0) - (a.load?.errorsPerSecond ?? 0),
    )
    .slice(0, gatewaysShown)
    .map(({ id, address, version, clients, connectedSeconds, problem, load }) =>
      h(
        "li",
        null,
        h("span", { class: "amount" }, `${countText(clients)} ${clients === 1 ? "client" : "clients"}`),
        h("span", null, problem === "" ? address : `${address}: ${problem}`),
        load !== null && h("small", null, loadText(load)),
        h("small", null, `id ${id}, version ${version}, connected for ${spanText(connectedSeconds)}`),
      ),
    );
  return section("Gateways", gateways.length > gatewaysShown ? note : "", rows);
}

function loadText({ commandsPerSecond, errorsPerSecond, latencyMs, p99Ms }: GatewayLoad): string {
  const rates = `${countText(Math.ceil(commandsPerSecond))} commands/s, ${countText(Math.ceil(errorsPerSecond))} errors/s`;
  if (latencyMs === null) return rates;
  return `${rates}, latency ${msText(latencyMs)}, 99th percentile ${p99Ms === null ? "over 10 s" : `within ${msText(p99Ms)}`}`;
}

/** A list with its heading. `note` may be "". */
export function section(title: string, note: string, rows: readonly Piece[]): Piece {
  return h(
    "section",
    { class: "list" },
    h("h2", null, title),
    note !== "" && h("p", { class: "note" }, note),
    rows.length > 0 && h("ul", null, rows),
  );
}
