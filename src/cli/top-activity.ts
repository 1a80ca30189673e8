// The tables of `vlot top` about gateways, slow commands, busy keys and busy clients. What users have named is in the last column, so
// that a narrow terminal cuts only that.

import {
  type ActivityView,
  missingText,
  type Rates,
  type ShownClient,
  type ShownKey,
  type ShownSlowCommand,
  type Source,
} from "../health/activity-poller.ts";
import { type GatewayView, linkProblemOf } from "../health/gateway-view.ts";
import { bytesText, durationText } from "../health/phrases.ts";
import { cellOf, printable, tableOf } from "./terminal.ts";

type Column<Row> = readonly [title: string, of: (row: Row) => string];

/** Longer names of clients and users are cut. */
const nameLengthMax = 24;

/** Each table has at most `rowsMax` rows, and an empty line before it. */
export function activityLines(
  gateways: readonly GatewayView[],
  activity: ActivityView | null,
  { nowMs, rowsMax }: { readonly nowMs: number; readonly rowsMax: number },
): string[] {
  const table = <Row>(columns: readonly Column<Row>[], rows: readonly Row[] | null | undefined): string[] => {
    const cells = (rows ?? []).slice(0, rowsMax).map((row) => columns.map(([, of]) => printable(of(row))));
    return cells.length === 0 ? [] : ["", ...tableOf([columns.map(([title]) => title), ...cells])];
  };
  const hidden = gateways.length - rowsMax;
  const note = activity === null ? "" : missingText(activity);
  return [
    ...table(gatewayColumns, gateways.toSorted(mostUrgentFirst)),
    ...(hidden > 0 ? [`and ${hidden} more, which vlot status lists`] : []),
    ...table(slowColumns(nowMs), activity?.slowCommands),
    ...table(keyColumns, activity?.keys),
    ...table(clientColumns, activity?.clients),
    ...(note === "" ? [] : ["", note]),
  ];
}

const gatewayColumns: readonly Column<GatewayView>[] = [
  ["GATEWAY", ({ address }) => address],
  ["COMMANDS/S", ({ load }) => cellOf(load?.commandsPerSecond ?? null, rateText)],
  ["ERRORS/S", ({ load }) => cellOf(load?.errorsPerSecond ?? null, rateText)],
  ["CLIENTS", ({ clients }) => String(clients)],
  ["LATENCY", ({ load }) => cellOf(load?.latencyMs ?? null, msText)],
  ["P99", ({ load }) => (load?.latencyMs == null ? "-" : p99Text(load.p99Ms))],
  ["", (gateway) => linkProblemOf(gateway)],
];

const sourceColumns: readonly Column<Source>[] = [
  ["VIA", ({ isGateway, via }) => `${isGateway ? "gateway" : "node"} ${via}`],
  ["CLIENT", ({ address }) => address || "-"],
];

const rateColumns: readonly Column<Rates>[] = [
  ["COMMANDS/S", ({ commands }) => rateText(commands)],
  ["CPU", ({ micros }) => `${(micros / 10_000).toFixed(1)}%`],
  ["BYTES/S", ({ bytes }) => bytesText(Math.round(bytes))],
];

const keyColumns: readonly Column<ShownKey>[] = [
  ...rateColumns,
  ["VIA", (key) => sourceColumns[0]![1](key) + (key.placeCount > 1 ? ` +${key.placeCount - 1}` : "")],
  sourceColumns[1]!,
  ["BUSIEST KEYS", ({ database, key }) => (database === 0 ? key : `${key} (database ${database})`)],
];

const clientColumns: readonly Column<ShownClient>[] = [
  ...rateColumns,
  sourceColumns[0]!,
  ["BUSIEST CLIENTS", ({ address }) => address],
  ["USER", ({ user }) => user.slice(0, nameLengthMax)],
  ["NAME", ({ name }) => name],
];

function slowColumns(nowMs: number): readonly Column<ShownSlowCommand>[] {
  return [
    ["TOOK", ({ micros }) => msText(micros / 1000)],
    ["AGO", ({ atSeconds }) => durationText(Math.max(0, nowMs / 1000 - atSeconds))],
    ...sourceColumns,
    ["SLOWEST COMMANDS", ({ command }) => command],
  ];
}

/** Those with a problem, then by errors, then by commands. */
function mostUrgentFirst(a: GatewayView, b: GatewayView): number {
  return (
    Number(linkProblemOf(b) !== "") - Number(linkProblemOf(a) !== "") ||
    (b.load?.errorsPerSecond ?? 0) - (a.load?.errorsPerSecond ?? 0) ||
    (b.load?.commandsPerSecond ?? 0) - (a.load?.commandsPerSecond ?? 0)
  );
}

/** A rare event does not show as 0. */
function rateText(perSecond: number): string {
  return String(perSecond > 0 ? Math.max(1, Math.round(perSecond)) : 0);
}

function msText(ms: number): string {
  return `${ms.toFixed(1)} ms`;
}

function p99Text(boundMs: number | null): string {
  return boundMs === null ? "> 10 s" : `< ${boundMs} ms`;
}
