// The page: polls the cluster's state every two seconds while it is visible, and shows it.

import type { ConsoleView, History, LargestKeys, ShownActivity } from "../console-view.ts";
import { busiestClientsView, busiestKeysView, slowCommandsView } from "./activity-lists.ts";
import { chartsView, gapMs, withPoll } from "./charts.ts";
import { type Child, h, show } from "./dom.ts";
import { electionsView, gatewaysView, largestKeysView } from "./lists.ts";
import { loginView } from "./login.ts";
import { LoggedOut, NodeServer } from "./node-server.ts";
import { hasLeader, nodeTable } from "./node-table.ts";
import { findingsView, headlineView, lostView } from "./overview.ts";
import { type Question, questionView } from "./questions.ts";
import { shardTable } from "./shard-table.ts";

const pollIntervalMs = 2000;
/** The intervals between polls for the largest keys: during the scan, and after it has completed. */
const searchMs = 500;
const searchedMs = 10_000;
/** Between two samples of the activity, which make commands slower for their second. */
const activityMs = 3000;
const noHistory: History = { moments: [], gatewayMoments: [] };

class ConsolePage {
  readonly #server = new NodeServer();
  readonly #main = document.querySelector("main")!;
  readonly #dialog = document.querySelector("dialog")!;
  #view: ConsoleView | null = null;
  #seenAtMs = 0;
  #isLost = false;
  #history = noHistory;
  #activity: ShownActivity | null = null;
  #sampledAtMs = 0;
  #keys: LargestKeys | null = null;
  #searchedAtMs = 0;
  #login: { readonly problem: string; readonly isBusy: boolean } | null = null;
  #question: Question | null = null;
  #work = { isBusy: false, problem: "" };

  start(): void {
    this.#dialog.addEventListener("close", () => this.#ask(null));
    void this.#keepPolling(pollIntervalMs, () => this.#poll());
    void this.#keepPolling(searchMs, () => this.#search());
    void this.#keepPolling(searchMs, () => this.#sample());
  }

  /** Calls `poll` repeatedly, but only while the page is visible. */
  async #keepPolling(pauseMs: number, poll: () => Promise<void>): Promise<void> {
    for (;;) {
      if (document.visibilityState === "visible") await poll();
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }

  async #poll(): Promise<void> {
    if (this.#login !== null) return;
    try {
      if (!this.#server.hasSession) await this.#enter(null);
      if (this.#login !== null) return this.#show();
      const { shard } = this.#server;
      // A hidden tab does not poll, so the gap in its charts is filled from the nodes' history.
      const hasGap = this.#history === noHistory || Date.now() - this.#seenAtMs > gapMs;
      const view = await this.#server.poll();
      const history = hasGap ? await this.#server.history() : this.#history;
      // Another shard has been opened meanwhile.
      if (shard !== this.#server.shard) return;
      this.#view = view;
      this.#seenAtMs = Date.now();
      this.#isLost = false;
      this.#history = withPoll(history, view);
    } catch (error) {
      // The session has expired, or the node has restarted.
      if (error instanceof LoggedOut) return this.#poll();
      this.#isLost = true;
    }
    this.#show();
  }

  /** Opens a session, at first with a null `login`. If the node refuses that, the login form is shown. */
  async #enter(login: { readonly user: string; readonly password: string } | null): Promise<void> {
    const { token, problem } = await this.#server.logIn(login);
    this.#login = token === "" ? { problem, isBusy: false } : null;
  }

  async #search(): Promise<void> {
    if (this.#view?.may.seeKeys !== true || this.#isLost || this.#login !== null) return;
    if (this.#keys?.seen === 1 && Date.now() - this.#searchedAtMs < searchedMs) return;
    this.#searchedAtMs = Date.now();
    try {
      this.#keys = await this.#server.keys();
    } catch {
      // The next poll finds out what is wrong.
      this.#keys = null;
    }
  }

  async #sample(): Promise<void> {
    if (this.#view === null || this.#isLost || this.#login !== null) return;
    if (Date.now() - this.#sampledAtMs < activityMs) return;
    // The next poll finds out what is wrong.
    const activity = await this.#server.activity().catch(() => null);
    this.#sampledAtMs = Date.now();
    // The user may have logged out meanwhile.
    if (this.#login !== null) return;
    this.#activity = activity;
    this.#show();
  }

  // ── What people do ──────────────────────────────────────────────────────────────────────────────────────────────

  async #logIn(login: { readonly user: string; readonly password: string }): Promise<void> {
    this.#login = { problem: "", isBusy: true };
    this.#show();
    try {
      await this.#enter(login);
    } catch {
      this.#login = { problem: "The node does not answer.", isBusy: false };
    }
    this.#show();
    await this.#poll();
  }

  async #logOut(): Promise<void> {
    await this.#server.logOut();
    this.#view = null;
    this.#keys = null;
    this.#activity = null;
    this.#history = noHistory;
    await this.#poll();
  }

  #open(shard: number): void {
    this.#server.shard = shard;
    this.#history = noHistory;
    void this.#poll();
  }

  #ask(question: Question | null): void {
    this.#question = question;
    // Discard what the user has typed into the previous dialog.
    this.#dialog.replaceChildren();
    this.#work = { isBusy: false, problem: "" };
    this.#show();
    if (question !== null && !this.#dialog.open) this.#dialog.showModal();
    else if (question === null) this.#dialog.close();
  }

  async #confirm(fields: Readonly<Record<string, string>>): Promise<void> {
    const question = this.#question;
    if (question === null) return;
    this.#work = { isBusy: true, problem: "" };
    this.#show();
    let problem: string | null;
    try {
      const { kind } = question;
      this.#server.shard = this.#view?.shardNumber ?? 0;
      const id = "node" in question && question.node.id !== null ? { id: question.node.id } : {};
      const outcome = await (kind === "backup"
        ? this.#server.backup()
        : this.#server.act({ action: kind, ...id, ...fields }));
      problem = outcome.problem;
      if (outcome.path !== "") location.assign(outcome.path);
    } catch {
      problem =
        "This node stopped answering, so the outcome is unknown. Check the cluster before you try again.";
    }
    // The user may have opened another dialog meanwhile.
    if (this.#question !== question) return;
    if (problem === null) this.#ask(null);
    else this.#work = { isBusy: false, problem };
    await this.#poll();
  }

  // ── What is shown ───────────────────────────────────────────────────────────────────────────────────────────────

  #show(): void {
    show(this.#main, this.#content());
    const state = this.#isLost ? "No answer" : (this.#view?.headline.text ?? "vlot");
    document.title = this.#login === null ? state : "Log in";
    const question = this.#question;
    if (question === null || this.#view === null) return;
    const isBusy = this.#work.isBusy;
    show(
      this.#dialog,
      questionView({
        ...{ question, view: this.#view, isBusy, problem: this.#work.problem },
        ask: (next) => this.#ask(next),
        confirm: (fields) => void this.#confirm(fields),
        close: () => this.#ask(null),
      }),
    );
  }

  #content(): Child[] {
    if (this.#login !== null)
      return [loginView({ ...this.#login, logIn: (login) => void this.#logIn(login) })];
    const view = this.#view;
    if (view === null)
      return [h("p", { class: "note" }, this.#isLost ? "The node does not answer." : "Loading…")];
    const { addNodes, backup } = view.may;
    const activity = this.#activity;
    const canChange = hasLeader(view);
    const button = (text: string, kind: "add" | "backup"): Child =>
      h("button", { type: "button", click: () => this.#ask({ kind }) }, text);
    return [
      h(
        "nav",
        null,
        h("span", null, "vlot"),
        h("span", { class: "here" }, `seen from ${view.here}`),
        whoView(view, () => void this.#logOut()),
      ),
      h("div", { class: this.#isLost ? "old" : "" }, [
        this.#isLost ? lostView(view, Math.round((Date.now() - this.#seenAtMs) / 1000)) : headlineView(view),
        ...findingsView(view.findings),
        view.shards.length > 0 &&
          h(
            "section",
            null,
            h("div", { class: "title" }, [h("h2", null, "Shards")]),
            shardTable(view, (shard) => this.#open(shard)),
          ),
        h(
          "section",
          null,
          h("div", { class: "title" }, [
            h("h2", null, view.shards.length > 0 ? `Nodes of shard ${view.shardNumber}` : "Nodes"),
            canChange && addNodes && button("Add a node", "add"),
            canChange &&
              backup &&
              button(view.shards.length > 0 ? "Download this shard" : "Download a backup", "backup"),
          ]),
          view.nodes.length > 0 && nodeTable({ view, change: (node) => this.#ask({ kind: "change", node }) }),
        ),
        chartsView(this.#history, view),
        h("div", { class: "lists" }, [
          h(
            "div",
            null,
            gatewaysView(view),
            activity && slowCommandsView(activity, view.atMs),
            electionsView(view),
          ),
          h(
            "div",
            null,
            activity && [busiestKeysView(activity), busiestClientsView(activity)],
            this.#keys === null || !hasKeysHere(view) ? null : largestKeysView(this.#keys),
          ),
        ]),
      ]),
    ];
  }
}

/** Whether the node that serves the page has the keys of the shard that is shown. */
function hasKeysHere({ shardNumber, ownShardNumber, nodes, here }: ConsoleView): boolean {
  return (
    shardNumber === ownShardNumber && !nodes.some(({ address, isWitness }) => address === here && isWitness)
  );
}

/** Null where nobody has logged in. */
function whoView({ user, isOpenToAll }: ConsoleView, logOut: () => void): Child | null {
  if (isOpenToAll) return null;
  return h("span", { class: "who" }, user, " ", h("button", { type: "button", click: logOut }, "Log out"));
}

new ConsolePage().start();
