// The console's actions, and the confirmation dialog of each, which says what will happen.

import type { NodeView } from "../../../health/node-view.ts";
import type { ConsoleView } from "../console-view.ts";
import { type Child, h, type Piece } from "./dom.ts";

export type Question =
  /** What is to be done with a node? */
  | { readonly kind: "change"; readonly node: NodeView }
  | { readonly kind: "lead" | "remove" | "replace"; readonly node: NodeView }
  | { readonly kind: "add" | "backup" };

export interface QuestionOptions {
  readonly question: Question;
  readonly view: ConsoleView;
  /** The user has confirmed the action, and it is running. */
  readonly isBusy: boolean;
  /** Why it could not be done; "" before that. */
  readonly problem: string;
  readonly ask: (question: Question) => void;
  readonly confirm: (fields: Readonly<Record<string, string>>) => void;
  readonly close: () => void;
}

interface Wording {
  readonly title: string;
  readonly text: readonly string[];
  readonly button: string;
  /** A new node has to be named. */
  readonly wantsNode?: boolean;
  readonly isGrave?: boolean;
}

/** The content of the dialog. */
export function questionView(options: QuestionOptions): Child[] {
  const { question, view, isBusy, problem, confirm, close } = options;
  if (question.kind === "change") return choices(question.node, options);
  const { title, text, button, wantsNode = false, isGrave = false } = wordingOf(question, view);
  return [
    h(
      "form",
      {
        submit: (event) => {
          event.preventDefault();
          if (event.target instanceof HTMLFormElement) confirm(fieldsOf(event.target));
        },
      },
      h("h2", { id: "question" }, title),
      text.map((paragraph) => h("p", null, paragraph)),
      wantsNode && nodeFields(isBusy),
      problem !== "" && h("p", { class: "problem", role: "alert" }, problem),
      h(
        "div",
        { class: "buttons" },
        h("button", { type: "button", click: close }, isBusy ? "Close" : "Cancel"),
        h(
          "button",
          { type: "submit", class: isGrave ? "grave" : "main", disabled: isBusy },
          isBusy ? "Working…" : button,
        ),
      ),
    ),
  ];
}

function nodeFields(isBusy: boolean): Piece {
  return h(
    "div",
    { class: "fields" },
    h(
      "label",
      null,
      "Address of the new node",
      h("input", {
        ...{ name: "address", required: true, disabled: isBusy, placeholder: "10.0.0.4:6379" },
        ...{ autocomplete: "off", autocapitalize: "none", spellcheck: "false" },
      }),
    ),
    h(
      "label",
      null,
      "Its password, if it has one",
      h("input", { name: "password", type: "password", disabled: isBusy, autocomplete: "off" }),
    ),
  );
}

/** What was typed, by name. */
export function fieldsOf(form: HTMLFormElement): Record<string, string> {
  const fields: Record<string, string> = {};
  for (const [name, value] of new FormData(form)) if (typeof value === "string") fields[name] = value;
  return fields;
}

function choices(node: NodeView, { view, ask, close }: QuestionOptions): Child[] {
  const { handOver, removeNodes, addNodes } = view.may;
  const choice = (kind: "lead" | "remove" | "replace", title: string, note: string): Piece =>
    h(
      "button",
      { type: "button", class: "choice", click: () => ask({ kind, node }) },
      h("strong", null, title),
      h("span", null, note),
    );
  const canLead = handOver && node.problem === null && node.role === "follower";
  return [
    h("h2", { id: "question" }, node.address),
    canLead && choice("lead", "Make it the leader", "Before maintenance on the current leader's machine."),
    addNodes &&
      removeNodes &&
      node.problem !== null &&
      choice("replace", "Replace it with a new node", "When this machine or its disk is lost."),
    removeNodes && choice("remove", "Remove it", "To shrink the cluster permanently."),
    h("div", { class: "buttons" }, h("button", { type: "button", click: close }, "Cancel")),
  ].filter((piece) => piece !== false);
}

/** The words of a question; `view` is the cluster as it is now. */
export function wordingOf(question: Exclude<Question, { kind: "change" }>, view: ConsoleView): Wording {
  const count = view.nodes.filter(({ isNonVoting }) => !isNonVoting).length;
  const leader = view.nodes.find(({ role }) => role === "leader")?.address ?? "the leader";
  switch (question.kind) {
    case "lead":
      return {
        title: `Make ${question.node.address} the leader?`,
        text: [
          `${leader} transfers leadership once the new leader has all log entries, and becomes a follower. Writes pause meanwhile, usually for less than a tenth of a second.`,
          ...(view.nodes.some(
            ({ isVoter, isWitness, priority }) => isVoter && !isWitness && priority > question.node.priority,
          )
            ? ["A node with a higher leader-priority will take leadership back within seconds."]
            : []),
        ],
        button: "Transfer leadership",
      };
    case "remove":
      return {
        title: `Remove ${question.node.address} permanently?`,
        text: [
          removalText(question.node),
          question.node.isNonVoting
            ? "It does not vote, so the cluster tolerates as many failures as before."
            : toleranceText(count - 1),
          ...copiesLeftText(question.node, view),
        ],
        button: "Remove",
        isGrave: true,
      };
    case "replace":
      return {
        title: `Replace ${question.node.address}?`,
        text: [
          `The new node copies ${question.node.isWitness ? "the log" : "all data"} from the cluster. ${question.node.address} is then removed and cannot rejoin.`,
          `First start vlot on the new machine, with an empty directory${question.node.isWitness ? " and --role witness" : ""}.`,
        ],
        button: "Replace",
        wantsNode: true,
        isGrave: true,
      };
    case "add":
      return {
        title: "Add a node?",
        text: [additionText(count, view), "First start vlot on the new machine, with an empty directory."],
        button: "Add",
        wantsNode: true,
      };
    case "backup":
      if (view.shards.length > 0) return shardBackupWording(view, leader);
      return {
        title: "Download a backup?",
        text: [
          `${leader} writes a snapshot to its disk while it continues to serve clients. The browser then downloads the snapshot.`,
          "Use vlot restore to bootstrap a cluster from the file.",
        ],
        button: "Download",
      };
  }
}

function shardBackupWording({ shardNumber, shards }: ConsoleView, leader: string): Wording {
  const slots = shards[shardNumber - 1]?.slots || "none";
  return {
    title: `Download shard ${shardNumber} of ${shards.length}?`,
    text: [
      `The file holds only this shard's keys (slots: ${slots}), and is not a backup of the cluster.`,
      `To back up all shards at one moment, run: vlot backup ${leader} FOLDER`,
    ],
    button: "Download",
  };
}

function removalText({ role, problem }: NodeView): string {
  if (problem !== null)
    return "The node does not answer. If it starts again, it will learn that it was removed and exit.";
  const first = role === "leader" ? "The node transfers leadership, then exits." : "The node exits.";
  return `${first} Its data stays in its directory.`;
}

/** A warning if the removal leaves witnesses with fewer than two data nodes. */
function copiesLeftText(removed: NodeView, { nodes }: ConsoleView): readonly string[] {
  const left = nodes.filter(({ isVoter, address }) => isVoter && address !== removed.address);
  const copies = left.filter(({ isWitness }) => !isWitness).length;
  if (!removed.isVoter || removed.isWitness || copies > 1 || copies === left.length) return [];
  return [
    `A witness has no data, so ${copies === 0 ? "no voter" : "only one voter"} would have a copy of the data.`,
  ];
}

/** What becomes of a node that joins `count` voters. */
function additionText(count: number, { nodes }: ConsoleView): string {
  const wanted = Number(nodes.find(({ role }) => role === "leader")?.sharedOptions?.["voter-count"] ?? 0);
  if (wanted > 0 && count >= wanted)
    return `The new node copies all data, and waits as a spare, because voter-count is ${wanted}.`;
  return `The new node joins as a learner, copies all data, and then becomes a voter. ${toleranceText(count + 1)}`;
}

/** How many nodes may fail among so many. */
function toleranceText(count: number): string {
  if (count === 0) return "This is the last node: removing it shuts down the cluster.";
  const spare = Math.floor((count - 1) / 2);
  const nodes = count === 1 ? "1 node is" : `${count} nodes are`;
  if (spare === 0) return `Then ${nodes} left, and writes fail if any node fails.`;
  return `Then there are ${count} nodes, and writes continue while ${spare === 1 ? "one of them is" : `${spare} of them are`} down.`;
}
