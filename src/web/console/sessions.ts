// The sessions of logged-in users. A session is known by a random token that the page keeps and sends in a header of its own: another site can neither
// read it nor have a browser send it. There are only so many, and none outlives its use for long.

import type { Clock } from "../../base/clock.ts";

const countMax = 64;
export const idleMsMax = 30 * 60_000;
export const ageMsMax = 12 * 3_600_000;

interface Session<Content> {
  readonly content: Content;
  readonly openedMs: number;
  usedMs: number;
}

/** The sessions of one console. */
export class Sessions<Content> {
  readonly #clock: Clock;
  readonly #makeToken: () => string;
  /** By token, the one that was used last at the end. */
  readonly #sessions = new Map<string, Session<Content>>();
  #isSweepDue = false;

  constructor(clock: Clock, makeToken: () => string) {
    this.#clock = clock;
    this.#makeToken = makeToken;
  }

  get count(): number {
    return this.#sessions.size;
  }

  /** Returns the token. When there are too many, the one goes that was not used for longest. */
  open(content: Content): string {
    const [oldest] = this.#sessions.keys();
    if (this.#sessions.size >= countMax && oldest !== undefined) this.end(oldest);
    const token = this.#makeToken();
    const nowMs = this.#clock.monotonicMs();
    this.#sessions.set(token, { content, openedMs: nowMs, usedMs: nowMs });
    this.#sweepLater();
    return token;
  }

  /** What belongs to the token, which is in use by that; null when it is not valid, or not any more. */
  use(token: string): Content | null {
    const session = this.#sessions.get(token);
    if (session === undefined) return null;
    const nowMs = this.#clock.monotonicMs();
    this.#sessions.delete(token);
    if (isOver(session, nowMs)) return null;
    session.usedMs = nowMs;
    this.#sessions.set(token, session);
    return session.content;
  }

  end(token: string): void {
    this.#sessions.delete(token);
  }

  /** Passwords are not kept longer than need be. */
  #sweepLater(): void {
    if (this.#isSweepDue) return;
    this.#isSweepDue = true;
    this.#clock.after(idleMsMax, () => {
      this.#isSweepDue = false;
      const nowMs = this.#clock.monotonicMs();
      for (const [token, session] of this.#sessions) if (isOver(session, nowMs)) this.#sessions.delete(token);
      if (this.#sessions.size > 0) this.#sweepLater();
    });
  }
}

function isOver({ openedMs, usedMs }: Session<unknown>, nowMs: number): boolean {
  return nowMs - usedMs >= idleMsMax || nowMs - openedMs >= ageMsMax;
}

// Slows down password guessing: after a failed attempt, its address has to wait.

export const waitMs = 2000;
/** Addresses that are remembered. With more of them at a time all others wait, too. */
const addressesMax = 1000;

/** When each address may next try to log in. */
export class LoginPace {
  readonly #clock: Clock;
  /** Since when, the oldest first. */
  readonly #attempts = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** False when it is too early for another attempt from there; else this is one. */
  begin(address: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    for (const [known, sinceMs] of this.#attempts) {
      if (nowMs - sinceMs < waitMs) break;
      this.#attempts.delete(known);
    }
    if (this.#attempts.has(address) || this.#attempts.size >= addressesMax) return false;
    this.#attempts.set(address, nowMs);
    return true;
  }

  /** The attempt was right. */
  succeeded(address: string): void {
    this.#attempts.delete(address);
  }
}
