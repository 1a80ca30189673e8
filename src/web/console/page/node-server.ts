// What the page asks of the node that it came from.

import type { ConsoleView, History, LargestKeys, Outcome, ShownActivity, Welcome } from "../console-view.ts";

/** The session is over. */
export class LoggedOut extends Error {
  override readonly name = "LoggedOut";
}

const tokenName = "vlot-session";
const answerMsMax = 8000;
/** All data may have to be written first, or a new node has to get them. */
const workMsMax = 3_600_000;

/** Keeps the session for as long as the tab is open. */
export class NodeServer {
  #token = sessionStorage.getItem(tokenName) ?? "";

  /** The number of the shard that requests are about; 0 for the node's own. */
  shard = 0;

  get hasSession(): boolean {
    return this.#token !== "";
  }

  /** `login` is null where no login is required. */
  async logIn(login: { readonly user: string; readonly password: string } | null): Promise<Welcome> {
    const welcome = await this.#ask<Welcome>("login", login ?? {});
    this.#keep(welcome.token);
    return welcome;
  }

  async logOut(): Promise<void> {
    await this.#ask("logout", {});
    this.#keep("");
  }

  poll(): Promise<ConsoleView> {
    return this.#ask("look", {});
  }

  history(): Promise<History> {
    return this.#ask("history", {});
  }

  activity(): Promise<ShownActivity> {
    return this.#ask("activity", {});
  }

  keys(): Promise<LargestKeys> {
    return this.#ask("keys", {});
  }

  act(action: Readonly<Record<string, string | number>>): Promise<Outcome> {
    return this.#ask("act", action, workMsMax);
  }

  backup(): Promise<Outcome> {
    return this.#ask("backup", {}, workMsMax);
  }

  #keep(token: string): void {
    this.#token = token;
    sessionStorage.setItem(tokenName, token);
  }

  async #ask<Answer>(name: string, body: object, timeoutMs = answerMsMax): Promise<Answer> {
    const response = await fetch(`/console/${name}`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-vlot-session": this.#token },
      body: JSON.stringify({ ...body, shard: this.shard }),
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (response.status === 401) {
      this.#keep("");
      throw new LoggedOut();
    }
    if (!response.ok) throw new Error((await response.text()).trim());
    return response.json();
  }
}
