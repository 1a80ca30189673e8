// The clock of a gateway. Its wall time is that by which the home's leader expires keys, so TIME and the ids of transactions do not depend on
// the application's machine. The leader's time is known as an offset to the monotonic clock, so it advances while there is no leader.

import type { Clock, Timer } from "../base/clock.ts";
import { isErrorReply, textsIn } from "../engine/slots/encoded-replies.ts";
import type { ClusterLinks } from "./cluster-links.ts";

/** The offset is in `[lowMs, highMs]`. */
interface Reading {
  readonly lowMs: number;
  readonly highMs: number;
}

/** The pause between questions doubles, because the first answer may be slow while the process starts. */
const pauseMs = { min: 100, max: 5000 } as const;

/** One for each gateway. It is the machine's clock until a leader has answered. */
export class HomeClock implements Clock {
  /** A leader has told its time, or is of a build that cannot. */
  isSet = false;
  readonly #machine: Clock;
  #reading: Reading = { lowMs: -Infinity, highMs: Infinity };
  #pauseMs: number = pauseMs.min;
  /** The last question. */
  #asked = { link: 0, atMs: 0, isOpen: false };

  constructor(machine: Clock) {
    this.#machine = machine;
  }

  /** The machine's own time is used while the readings allow it, because it is more exact. */
  wallMs(): number {
    const { highMs, lowMs } = this.#reading;
    const nowMs = this.#machine.monotonicMs();
    return Math.min(Math.max(this.#machine.wallMs(), Math.floor(nowMs + lowMs)), Math.ceil(nowMs + highMs));
  }

  /** To be called periodically, and when the links have changed. `set` is called when `isSet` has become true. */
  update({ homeLink, requests }: Pick<ClusterLinks, "homeLink" | "requests">, set: () => void): void {
    const [link, atMs] = [homeLink(), this.monotonicMs()];
    const last = this.#asked;
    if (link === last.link && (last.isOpen || atMs - last.atMs < this.#pauseMs)) return;
    if (link === last.link && link !== 0) this.#pauseMs = Math.min(pauseMs.max, 2 * this.#pauseMs);
    const asked = (this.#asked = { link, atMs, isOpen: link !== 0 });
    const answered = (reply: string | null): void => {
      asked.isOpen = false;
      if (reply === null) return void (asked.link = 0);
      if (!isErrorReply(reply)) this.#read(Number(textsIn(reply)[0]), atMs);
      if (this.isSet) return;
      this.isSet = true;
      set();
    };
    if (link !== 0 && !requests.ask(link, ["time"], answered)) answered(null);
  }

  /** The gateway starts over with new links, and perhaps with another cluster. */
  reset(): void {
    this.isSet = false;
    this.#asked = { link: 0, atMs: 0, isOpen: false };
  }

  /** A slow answer gives looser bounds than an earlier quick one, so both count unless they contradict each other. */
  #read(leaderMs: number, askedMs: number): void {
    const [lowMs, highMs] = [leaderMs - this.monotonicMs(), leaderMs + 1 - askedMs];
    const both = {
      lowMs: Math.max(lowMs, this.#reading.lowMs),
      highMs: Math.min(highMs, this.#reading.highMs),
    };
    this.#reading = both.lowMs <= both.highMs ? both : { lowMs, highMs };
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#machine.after(delayMs, callback);
  }

  endOfTurn(callback: () => void): void {
    this.#machine.endOfTurn(callback);
  }
}
