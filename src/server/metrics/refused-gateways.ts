// The gateways whose logins this node has refused lately. They have no link, so nothing else shows them to an operator.

import { flatCopyOf } from "../../base/byte-strings.ts";
import type { Logger } from "../../base/logger.ts";
import type { Field } from "./info-section.ts";

const countMax = 32;
const userLengthMax = 100;
/** More than two of a gateway's longest pauses (base/backoff.ts). */
const keptMs = 70_000;

interface Refusal {
  readonly host: string;
  readonly user: string;
  readonly atMs: number;
}

/** One for each process. Anybody who can connect can add to it, so it is small. */
export class RefusedGateways {
  readonly #logger: Logger;
  readonly #wallMs: () => number;
  /** By host and user, the oldest first. */
  readonly #refusals = new Map<string, Refusal>();

  constructor(logger: Logger, wallMs: () => number) {
    this.#logger = logger;
    this.#wallMs = wallMs;
  }

  /** `address` is that of the connection. Only the first of a series is logged. */
  record(address: string, givenUser: string): void {
    const host = address.replace(/:\d+$/, "");
    const user = flatCopyOf(givenUser.slice(0, userLengthMax).replace(/[^\w.@-]/g, "?"));
    const name = `${host} ${user}`;
    this.#forgetOld();
    const isKnown = this.#refusals.delete(name);
    if (!isKnown && this.#refusals.size >= countMax) return;
    this.#refusals.set(name, { host, user, atMs: this.#wallMs() });
    if (!isKnown)
      this.#logger.warning(
        `Refused a gateway at ${host}: its user ${user} is deleted or disabled, has another password, or may not run RAFT.GATEWAY`,
      );
  }

  /** For INFO gateways. */
  get fields(): readonly Field[] {
    this.#forgetOld();
    return Array.from(this.#refusals.values(), ({ host, user }, at): Field => [
      `refused_gateway${at}`,
      `host=${host},user=${user}`,
    ]);
  }

  #forgetOld(): void {
    const nowMs = this.#wallMs();
    for (const [name, { atMs }] of this.#refusals)
      if (Math.abs(nowMs - atMs) > keptMs) this.#refusals.delete(name);
  }
}
