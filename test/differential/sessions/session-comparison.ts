// Runs one session on two servers, step by step, and compares every byte that any of its clients gets, what CLIENT LIST says
// of them after each step, and the data that are left. Redis goes first: what it has sent when it has come to rest is what
// the other must send.

import type { ClientState, SessionServer } from "./session-server.ts";
import { repliesIn, saySame } from "./session-differences.ts";
import { comparablePart } from "./session-exceptions.ts";
import { sessionClients, type Step } from "./session-generator.ts";
import { shown } from "../comparison/comparison.ts";
import type { Args } from "../targets/target.ts";
import { Watchdog } from "../../support/watchdog.ts";

/** Redis reads so much of a connection a turn. */
const bytesPerTurn = 16_000;
/** What a client may say while it waits: the answers do not depend on who is faster afterwards. */
const timeless: readonly string[] = ["ping", "echo"];
/** Of CLIENT LIST, what both must agree on. */
const comparedFields = ["name", "db", "sub", "psub", "ssub", "multi", "cmd", "user", "resp", "flags"];

export class SessionComparison {
  readonly #ours: SessionServer;
  readonly #theirs: SessionServer;
  /** By client: what its answers may belong to. */
  readonly #calls = new Map<string, Args[]>();
  /** Clients that may have switched off their answers. */
  readonly #silent = new Set<string>();
  #states: Map<string, ClientState> = new Map();

  readonly #patienceMs: number;

  /** `patienceMs` is how long an answer may take before it is missed. */
  constructor(ours: SessionServer, theirs: SessionServer, patienceMs = 6000) {
    this.#ours = ours;
    this.#theirs = theirs;
    this.#patienceMs = patienceMs;
  }

  /** The first difference with what led to it; null when there is none. `whole` sessions have no part that may differ. */
  async run(session: readonly Step[], extent: "whole" | "comparable" = "comparable"): Promise<string | null> {
    const steps = extent === "whole" ? session : comparablePart(session);
    await Promise.all([this.#ours.begin(sessionClients), this.#theirs.begin(sessionClients)]);
    this.#states = await this.#theirs.states();
    for (const [at, step] of steps.entries()) {
      const difference = (await this.#step(step)) ?? (await this.#hearAgain(step.client));
      if (difference !== null)
        return [difference, "  after", ...steps.slice(0, at + 1).map(lineOf)].join("\n");
    }
    const [ours, theirs] = await Promise.all([this.#ours.digest(), this.#theirs.digest()]);
    return ours === theirs ? null : ["other data are left", "  after", ...steps.map(lineOf)].join("\n");
  }

  async #step(step: Step): Promise<string | null> {
    const { client, calls } = step;
    if (calls.length === 0) return null;
    const wasWaiting = this.#isWaiting(client);
    if (wasWaiting && !calls.every(([name = ""]) => timeless.includes(name.toLowerCase()))) return null;
    if (calls.some(([, subname = ""]) => subname.toLowerCase() === "reply")) this.#silent.add(client);
    this.#remember(client, calls);
    // Nobody can tell what it waits for if something is still to come before.
    if (step.mayLast) await this.#finish(client);
    const isCut = step.bytesLater > 0 && !this.#silent.has(client) && !wasWaiting;
    for (const server of [this.#theirs, this.#ours]) {
      await server.reopen(client);
      server.send(client, calls, isCut ? step.bytesLater : 0);
      if (isCut && !step.waitsForNext) {
        await server.turns(2);
        server.sendRest(client);
      }
    }
    await this.#settle(client, calls, step.mayLast || wasWaiting);
    return this.#compare();
  }

  async #finish(client: string): Promise<void> {
    for (const server of [this.#theirs, this.#ours]) server.sendRest(client);
    await this.#settle(client, [], false);
  }

  /** Lets a client that may be silent hear again: what it does unheard would race with the steps of others. */
  async #hearAgain(client: string): Promise<string | null> {
    if (!this.#silent.has(client) || this.#isWaiting(client)) return null;
    for (const call of [["CLIENT", "REPLY", "ON"], ["RESET"]]) {
      const servers = [this.#theirs, this.#ours];
      for (const server of servers) {
        await server.reopen(client);
        server.send(client, [call], 0);
      }
      await this.#settle(client, [call], false);
      const answer = this.#theirs.received(client);
      const difference = await this.#compare();
      if (difference !== null) return difference;
      if (answer !== "" && answer !== "+QUEUED\r\n") this.#silent.delete(client);
      if (answer !== "") return null;
    }
    return null;
  }

  #isWaiting(client: string): boolean {
    return this.#states.get(client)?.get("flags")?.includes("b") === true;
  }

  #remember(client: string, calls: readonly Args[]): void {
    const all = this.#calls.get(client) ?? [];
    all.push(...calls, ...calls.flatMap(callWithin));
    this.#calls.set(client, all.slice(-80));
  }

  /** Until Redis has done what it was told, and nobody waits but who may. */
  async #settle(client: string, calls: readonly Args[], mayWait: boolean): Promise<void> {
    const bytes = calls.flat().reduce((sum, arg) => sum + arg.length, 0);
    await this.#theirs.turns(2 + Math.ceil(bytes / bytesPerTurn));
    using watchdog = new Watchdog(`Redis has served ${client}`, 1000);
    do this.#states = await this.#theirs.states();
    while (!mayWait && this.#isWaiting(client) && !watchdog.hasExpired);
    // What came before this answer has been read after it.
    await this.#theirs.turns(1);
  }

  async #compare(): Promise<string | null> {
    using watchdog = new Watchdog("equal sessions", this.#patienceMs);
    for (;;) {
      const states = await this.#ours.states();
      const difference = this.#difference(states);
      if (difference === null) break;
      if (difference.isFinal || watchdog.hasExpired) return difference.text;
      await Bun.sleep(0);
    }
    for (const client of sessionClients) {
      this.#ours.take(client);
      this.#theirs.take(client);
    }
    return null;
  }

  /** It is final when nothing more is to come. */
  #difference(states: ReadonlyMap<string, ClientState>): { text: string; isFinal: boolean } | null {
    for (const client of sessionClients) {
      const ours = this.#ours.received(client);
      const theirs = this.#theirs.received(client);
      if (saySame(ours, theirs, this.#calls.get(client) ?? []) || wasCutShort(ours, theirs)) continue;
      const text = `client ${client} got\n  vlot: ${JSON.stringify(ours)}\n  redis: ${JSON.stringify(theirs)}`;
      return { text, isFinal: repliesIn(ours).length > repliesIn(theirs).length };
    }
    for (const client of sessionClients) {
      const isSpoilt = this.#states.get(client)?.get("flags")?.includes("d") === true;
      const fields = isSpoilt ? comparedFields.filter((field) => field !== "multi") : comparedFields;
      const [ours, theirs] = [states, this.#states].map((each) => comparable(each.get(client), fields));
      if (ours === theirs) continue;
      return { text: `CLIENT LIST of ${client}\n  vlot: ${ours}\n  redis: ${theirs}`, isFinal: false };
    }
    return null;
  }
}

const closed = "(closed)";

/**
 * Redis drops the messages that a client was about to get when another one kills it in the same turn; here they have left
 * before. Nothing but messages may be more than Redis sends.
 */
function wasCutShort(ours: string, theirs: string): boolean {
  const before = theirs.slice(0, -closed.length);
  if (!ours.endsWith(closed) || !theirs.endsWith(closed) || !ours.startsWith(before)) return false;
  const more = repliesIn(ours.slice(before.length, -closed.length));
  return more.every((reply) => /^[*>][34]\r\n\$\d+\r\n[ps]?message\r\n/.test(reply));
}

function comparable(state: ClientState | undefined, fields: readonly string[]): string {
  return fields.map((field) => `${field}=${valueOf(field, state?.get(field) ?? "")}`).join(" ");
}

/** Redis' own notes: U for a socket file, d for a watched key that has changed, which here is seen by EXEC alone. */
function valueOf(field: string, value: string): string {
  return field === "flags" ? value.replace(/[NUd]/g, "") : value;
}

/** What a script was told to call. */
function callWithin(args: Args): Args[] {
  return /^(eval|fcall)/i.test(args[0] ?? "") && args[2] === "0" ? [args.slice(3)] : [];
}

function lineOf({ client, calls, bytesLater, waitsForNext }: Step): string {
  const cut = bytesLater === 0 ? "" : ` (${bytesLater} bytes ${waitsForNext ? "with the next" : "later"})`;
  return `    ${client}: ${calls.map(shown).join(" | ")}${cut}`;
}
