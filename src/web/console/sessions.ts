// The sessions of logged-in users. A session is known by a random token that the page keeps and sends in a header of its own: another site can neither
// read it nor have a browser send it. Their number is limited, and unused sessions expire.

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

  /** Opens a session, and returns its token. At the limit, the least recently used session is ended. */
  open(content: Content): string {
    const [oldest] = this.#sessions.keys();
    if (this.#sessions.size >= countMax && oldest !== undefined) this.end(oldest);
    const token = this.#makeToken();
    const nowMs = this.#clock.monotonicMs();
    this.#sessions.set(token, { content, openedMs: nowMs, usedMs: nowMs });
    this.#sweepLater();
    return token;
  }

  /** The content of the token's session, which counts as used now; null if the token is unknown or has expired. */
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
/** The most addresses that are remembered. While the table is full, all other addresses have to wait too. */
const addressesMax = 1000;

/** When each address may next try to log in. */
export class LoginPace {
  readonly #clock: Clock;
  /** The time of each address's last login attempt, oldest first. */
  readonly #attempts = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a login attempt from `address`. Returns false, and records nothing, if that address still has to wait. */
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

  /** The login has succeeded, so the address need not wait. */
  succeeded(address: string): void {
    this.#attempts.delete(address);
  }
}
