// The members, a row each; on a narrow screen each is a paragraph with the names of the columns before the values.

import type { NodeView } from "../../../health/node-view.ts";
import type { ConsoleView } from "../console-view.ts";
import { h, type Piece } from "./dom.ts";
import { countText, msText, sizeText, spanText } from "./words.ts";

type Column = readonly [title: string, of: (node: NodeView) => string];

const columns: readonly Column[] = [
  ["Lag", ({ lag, role }) => (role === "leader" ? "" : orNothing(lag, countText))],
  ["Disk sync", ({ syncMs }) => orNothing(syncMs, msText)],
  ["Disk free", diskText],
  ["Memory", ({ memoryBytes }) => orNothing(memoryBytes, sizeText)],
  ["Clients", ({ clients }) => orNothing(clients, countText)],
  ["Uptime", ({ uptimeSeconds }) => orNothing(uptimeSeconds, spanText)],
];

export interface NodeTableOptions {
  readonly view: ConsoleView;
  /** The user has asked to change this node. */
  readonly change: (node: NodeView) => void;
}

/** All of them, the leader first. */
export function nodeTable({ view, change }: NodeTableOptions): Piece {
  const { removeNodes, handOver } = view.may;
  const canChange = hasLeader(view) && (removeNodes || handOver);
  const titles = ["Node", "Role", ...columns.map(([title]) => title)];
  return h(
    "table",
    { class: "nodes" },
    h(
      "thead",
      null,
      h(
        "tr",
        null,
        titles.map((title, at) => h("th", { scope: "col", class: at > 1 && "number" }, title)),
        canChange && h("th", null),
      ),
    ),
    h(
      "tbody",
      null,
      view.nodes.map((node) =>
        h(
          "tr",
          { class: node.problem === null ? node.role : "away" },
          h("th", { scope: "row" }, node.address),
          h("td", { class: "role" }, roleText(node)),
          columns.map(([title, of]) => {
            const text = node.problem === null ? of(node) : "";
            return h("td", { class: text === "" ? "number empty" : "number", "data-title": title }, text);
          }),
          canChange &&
            h(
              "td",
              { class: "change" },
              node.id !== null &&
                h(
                  "button",
                  { type: "button", "aria-label": `Change ${node.address}`, click: () => change(node) },
                  "Change",
                ),
            ),
        ),
      ),
    ),
  );
}

/** Whether the cluster has a leader. Without one, no action is possible. */
export function hasLeader({ nodes }: ConsoleView): boolean {
  return nodes.some(({ role }) => role === "leader");
}

function roleText(node: NodeView): string {
  const { role, priority, problem, isSpare, isWitness } = node;
  const state = problem === null ? role : problemText(node);
  const details = [
    ...(isSpare && state !== "spare" ? ["spare"] : []),
    ...(isWitness && state !== "witness" ? ["witness"] : []),
    ...(priority === 0 ? [] : [`priority ${priority}`]),
  ];
  return details.length === 0 ? state : `${state} (${details.join(", ")})`;
}

function problemText({ role, problem, isAway }: NodeView): string {
  if (!isAway) return `${role === "leader" ? "leader, " : ""}state unknown`;
  return problem === "ECONNREFUSED" ? "not running" : `does not answer: ${problem}`;
}

function diskText({ diskFreeBytes, isDiskFull }: NodeView): string {
  return isDiskFull ? "full" : orNothing(diskFreeBytes, sizeText);
}

function orNothing(value: number | null, text: (value: number) => string): string {
  return value === null ? "" : text(value);
}
