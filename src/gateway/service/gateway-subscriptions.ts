// What the clients of one gateway subscribe to, as one link has told it. Only the names that one of its proven users may subscribe to count.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { matchesGlob } from "../../base/glob.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { intMax } from "../../config/option.ts";
import type { User } from "../../engine/permissions/user.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import { subscriptionKinds } from "../../keyspace/subscriber-counts.ts";
import type { ProvenUsers } from "./proven-users.ts";

type Counts = Readonly<Record<SubscriptionKind, Map<string, number>>>;

/** One for each link. */
export class GatewaySubscriptions {
  readonly #users: ProvenUsers;
  #wanted = noCounts();
  #allowed = noCounts();
  /** The revision of the users from which `#allowed` follows. */
  #usersRevision = 0;

  constructor(users: ProvenUsers) {
    this.#users = users;
  }

  get isEmpty(): boolean {
    return subscriptionKinds.every((kind) => this.#wanted[kind].size === 0);
  }

  /** Takes kinds, names and counts in turn. Returns those of `countedKinds` in the same form, with 0 for a name that is not allowed. */
  update(
    words: readonly string[],
    replacesAll: boolean,
    countedKinds: readonly SubscriptionKind[],
  ): string[] {
    if (replacesAll) [this.#wanted, this.#allowed] = [noCounts(), noCounts()];
    const users = this.#users.all;
    const counted: string[] = [];
    for (let at = 0; at + 2 < words.length; at += 3) {
      const kind = subscriptionKinds.find((each) => each === words[at]);
      if (kind === undefined) continue;
      const name = flatCopyOf(words[at + 1]!);
      const count = Math.min(intMax, Math.max(0, parseSafeInteger(words[at + 2]!) ?? 0));
      const allowedCount = isAllowed(users, kind, name) ? count : 0;
      setCount(this.#wanted[kind], name, count);
      setCount(this.#allowed[kind], name, allowedCount);
      if (countedKinds.includes(kind)) counted.push(kind, name, String(allowedCount));
    }
    return counted;
  }

  /** O(patterns). */
  matches(channel: string, isSharded: boolean): boolean {
    if (this.#usersRevision !== this.#users.revision) this.#followUsers();
    const allowed = this.#allowed;
    if (isSharded) return allowed.shard.has(channel);
    if (allowed.channel.has(channel)) return true;
    for (const pattern of allowed.pattern.keys()) if (matchesGlob(pattern, channel)) return true;
    return false;
  }

  #followUsers(): void {
    const users = this.#users.all;
    this.#usersRevision = this.#users.revision;
    for (const kind of subscriptionKinds)
      for (const [name, count] of this.#wanted[kind])
        setCount(this.#allowed[kind], name, isAllowed(users, kind, name) ? count : 0);
  }
}

/** As in Redis, a subscription lasts as long as the rules about channels allow it. */
function isAllowed(users: readonly User[], kind: SubscriptionKind, name: string): boolean {
  return users.some(({ selectors }) =>
    selectors.some((selector) => selector.allowsChannel(name, kind === "pattern")),
  );
}

function noCounts(): Counts {
  return { channel: new Map(), pattern: new Map(), shard: new Map() };
}

function setCount(counts: Map<string, number>, name: string, count: number): void {
  if (count === 0) counts.delete(name);
  else counts.set(name, count);
}
