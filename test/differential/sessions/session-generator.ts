// Random sessions of several clients of one server. What is sent depends on the seed alone, never on an answer, so that
// parts of a session can be left out to find the ones that matter.

import { SeededRandom } from "../../../src/base/random.ts";
import type { Command } from "../../../src/engine/command.ts";
import { CommandGenerator } from "../generator/generator.ts";
import {
  connectionCall,
  messageCall,
  scriptCall,
  scripted,
  silentCalls,
  transactionCalls,
  waitingCalls,
  watchCalls,
  wrongCall,
} from "./session-calls.ts";
import type { Args } from "../targets/target.ts";
import { chance, pick } from "../generator/values.ts";

/** What one client sends while the others are silent. */
export interface Step {
  /** The connection's name. */
  readonly client: string;
  readonly calls: readonly Args[];
  /** The bytes are sent in two parts, this many of them later; 0 for all at once. */
  readonly bytesLater: number;
  /** Those later bytes come with the client's next step, after what others do meanwhile. */
  readonly waitsForNext: boolean;
  /** The last call may wait until another client ends that. */
  readonly mayLast: boolean;
}

export const sessionClients: readonly string[] = ["a", "b", "c"];
/** Two are busy, the third looks on. */
const clients = ["a", "a", "b", "b", "c"];
const callsMax = 8;
/** Long enough to be seen waiting, short enough to try often. */
const shortWaits = ["0.001", "0.005"];
/** Chance is each side's own, and so is what the single commands may answer otherwise. */
const incomparable: ReadonlySet<string> = new Set([
  ...["spop", "srandmember", "hrandfield", "zrandmember", "randomkey", "sort", "sort_ro", "acl"],
  ...["object", "memory", "function", "eval_ro", "pfdebug"],
]);

export class SessionGenerator {
  readonly #random: SeededRandom;
  readonly #allData: CommandGenerator;
  readonly #plainData: CommandGenerator;
  readonly #scriptable: CommandGenerator;
  #hasStreams = false;

  constructor(commands: readonly Command[], seed: number) {
    this.#random = new SeededRandom(seed);
    const comparable = commands.filter(({ name }) => !incomparable.has(name));
    this.#allData = new CommandGenerator(comparable, seed + 1);
    const plain = comparable.filter(({ group }) => group !== "stream");
    this.#plainData = new CommandGenerator(plain, seed + 3);
    const scriptable = comparable.filter(
      // Redis takes PFCOUNT for a write, which it is not here.
      ({ name, flags, group }) => name !== "pfcount" && !flags.includes("noscript") && group !== "scripting",
    );
    this.#scriptable = new CommandGenerator(scriptable, seed + 2);
  }

  /** Each session begins with new connections and an empty server. */
  session(length: number): Step[] {
    // Those with groups of streams leave out much else (session-exceptions.ts).
    this.#hasStreams = chance(this.#random, 40);
    const first = sessionClients.map((client) =>
      this.#step(client, [["HELLO", pick(this.#random, ["2", "3"])]]),
    );
    return [...first, ...Array.from({ length }, () => this.#anyStep())];
  }

  #anyStep(): Step {
    const random = this.#random;
    const client = pick(random, clients);
    if (chance(random, 5))
      return { ...this.#step(client, waitingCalls("0", this.#hasStreams, random)), mayLast: true };
    // Alone, as Redis drops what the killed client has not got yet.
    if (chance(random, 1)) return this.#step("a", [["CLIENT", "KILL", "ID", "<c>"]]);
    const calls: Args[] = [];
    const count = chance(random, 50) ? 1 : 1 + random.below(callsMax);
    while (calls.length < count) calls.push(...this.#someCalls());
    // Redis does not close a connection after QUIT when that is not answered.
    const answerable = calls.filter(([name]) => name !== "QUIT");
    if (chance(random, 4)) return this.#step(client, silentCalls(answerable, random));
    const bytesLater = chance(random, 25) ? 1 + random.below(60) : 0;
    return { ...this.#step(client, calls), bytesLater, waitsForNext: chance(random, 50) };
  }

  #step(client: string, calls: readonly Args[]): Step {
    return { client, calls, bytesLater: 0, waitsForNext: false, mayLast: false };
  }

  #someCalls(): Args[] {
    const random = this.#random;
    const kind = random.below(100);
    if (kind < 8) return this.#transaction();
    if (kind < 18) return transactionCalls(random);
    if (kind < 25) return [connectionCall(random)];
    return this.#queueable();
  }

  /** A whole one, mostly. */
  #transaction(): Args[] {
    const random = this.#random;
    const calls: Args[] = [["MULTI"]];
    if (chance(random, 30)) calls.unshift(...watchCalls(random));
    for (let left = random.below(callsMax); left > 0; left--) {
      if (chance(random, 8)) calls.push(connectionCall(random));
      else calls.push(...this.#queueable());
    }
    if (chance(random, 90)) calls.push(["EXEC"]);
    return calls;
  }

  #queueable(): Args[] {
    const random = this.#random;
    const kind = random.below(100);
    if (kind < 55) return this.#dataCalls(this.#hasStreams ? this.#allData : this.#plainData);
    if (kind < 68) return this.#dataCalls(this.#scriptable).map((call) => scripted(call, random));
    if (kind < 75) return [scriptCall(random)];
    if (kind < 82) return waitingCalls(pick(random, shortWaits), this.#hasStreams, random);
    if (kind < 95) return [messageCall(random)];
    return [wrongCall(random)];
  }

  /** One, with those that belong to it; none that expires at once. */
  #dataCalls(generator: CommandGenerator): Args[] {
    const calls: Args[] = [];
    do {
      const { args, expiresSoon } = generator.next();
      if (!expiresSoon) calls.push(args);
    } while (generator.isAmidst || calls.length === 0);
    return calls;
  }
}
