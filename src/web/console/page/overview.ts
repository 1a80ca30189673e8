// The top of the page: do writes work, and if not, why, and what to do.

import type { Finding } from "../../../health/finding.ts";
import type { ConsoleView } from "../console-view.ts";
import { type Child, h, type Piece } from "./dom.ts";

const labels = { down: "Down", risk: "Risk", hint: "Hint" } as const;

/** One sentence in large letters, who leads, and the state of the archive and the tiers. */
export function headlineView({
  headline,
  archive,
  tiers,
}: Pick<ConsoleView, "headline" | "archive" | "tiers">): Piece {
  const { state, text, detail } = headline;
  return h(
    "header",
    { class: `headline ${state}`, role: "status" },
    h("h1", null, text),
    h("p", null, detail),
    // The lag changes with every update, which a screen reader should not announce.
    archive !== "" && h("p", { "aria-live": "off" }, archive),
    tiers.map((line) => h("p", { "aria-live": "off" }, line)),
  );
}

/** What is wrong, the worst first. What could merely be better is folded up. */
export function findingsView(findings: readonly Finding[]): Child[] {
  const urgent = findings.filter(({ severity }) => severity !== "hint");
  const hints = findings.filter(({ severity }) => severity === "hint");
  return [
    ...(urgent.length === 0 ? [] : [h("ul", { class: "findings" }, urgent.map(findingView))]),
    ...(hints.length === 0
      ? []
      : [
          h(
            "details",
            { class: "hints" },
            h("summary", null, hints.length === 1 ? "1 suggestion" : `${hints.length} suggestions`),
            h("ul", { class: "findings" }, hints.map(findingView)),
          ),
        ]),
  ];
}

function findingView({ severity, text, advice, command }: Finding): Piece {
  return h(
    "li",
    { class: severity },
    h("span", { class: "label" }, labels[severity]),
    h(
      "div",
      null,
      h("p", { class: "what" }, text),
      h("p", null, advice),
      command !== "" && h("code", { class: "command" }, command),
    ),
  );
}

/** The node that the page came from is gone; others can be looked at in its place. */
export function lostView(view: ConsoleView, secondsAgo: number): Piece {
  const here = new URL(location.href);
  const others = view.nodes.flatMap(({ address, consolePort }) => {
    if (address === view.here || consolePort === null) return [];
    const url = new URL(here.origin);
    url.hostname = address.slice(0, address.lastIndexOf(":"));
    url.port = String(consolePort);
    return [h("a", { href: url.href }, address), " "];
  });
  return h(
    "div",
    { class: "lost", role: "alert" },
    h("p", { class: "what" }, `${view.here} stopped answering. The data shown is ${secondsAgo} seconds old.`),
    others.length > 0 && h("p", null, "See the cluster from another node: ", others),
  );
}
