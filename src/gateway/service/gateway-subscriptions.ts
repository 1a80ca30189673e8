// What the clients of one gateway subscribe to, as one link has told it. Only the names that one of its proven users may subscribe to count.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { matchesGlob } from "../../base/glob.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { intMax } from "../../config/option.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import { subscriptionKinds } from "../../keyspace/subscriber-counts.ts";
import type { ProvenUsers } from "./proven-users.ts";

type Counts = Readonly<Record<SubscriptionKind, Map<string, number>>>;

/** Of the names that no user may subscribe to. A gateway has such names only while a node lacks their user. */
const deniedBytesMax = 16 * 1024 * 1024;
/** What a name costs beside its text. */
const nameOverheadBytes = 64;

/** One for each link. */
export class GatewaySubscriptions {
  readonly #users: ProvenUsers;
  #allowed = noCounts();
  #denied = noCounts();
  #deniedBytes = 0;
  /** The revisions of the users by which the names are divided. */
  #followed = { revision: 0, lossRevision: 0 };

  constructor(users: ProvenUsers) {
    this.#users = users;
  }

  get isEmpty(): boolean {
    return subscriptionKinds.every((kind) => this.#allowed[kind].size + this.#denied[kind].size === 0);
  }

  get isOverLimit(): boolean {
    return this.#deniedBytes > deniedBytesMax;
  }

  /**
   * Takes kinds, names and counts in turn. Returns those of `countedKinds` in the same form. A name that is not allowed is left out, or has
   * the count 0 if it `isCounted` so far.
   */
  update(
    words: readonly string[],
    replacesAll: boolean,
    countedKinds: readonly SubscriptionKind[],
    isCounted: (kind: SubscriptionKind, name: string) => boolean,
  ): string[] {
    if (replacesAll) [this.#allowed, this.#denied, this.#deniedBytes] = [noCounts(), noCounts(), 0];
    const counted: string[] = [];
    for (let at = 0; at + 2 < words.length; at += 3) {
      const kind = subscriptionKinds.find((each) => each === words[at]);
      if (kind === undefined) continue;
      const name = flatCopyOf(words[at + 1]!);
      const count = Math.min(intMax, Math.max(0, parseSafeInteger(words[at + 2]!) ?? 0));
      // The entry with its count may not have been applied yet.
      const wasAllowed = this.#allowed[kind].has(name);
      const isAllowed = this.#set(kind, name, count);
      if (countedKinds.includes(kind) && (isAllowed || wasAllowed || (!replacesAll && isCounted(kind, name))))
        counted.push(kind, name, String(isAllowed ? count : 0));
    }
    return counted;
  }

  /** O(patterns). */
  matches(channel: string, isSharded: boolean): boolean {
    if (this.#followed.revision !== this.#users.revision) this.#followUsers();
    const allowed = this.#allowed;
    if (isSharded) return allowed.shard.has(channel);
    if (allowed.channel.has(channel)) return true;
    for (const pattern of allowed.pattern.keys()) if (matchesGlob(pattern, channel)) return true;
    return false;
  }

  /** A further user can only allow more. */
  #followUsers(): void {
    const { lossRevision, revision } = this.#users;
    const doubtful =
      lossRevision === this.#followed.lossRevision ? [this.#denied] : [this.#denied, this.#allowed];
    this.#followed = { revision, lossRevision };
    for (const counts of doubtful)
      for (const kind of subscriptionKinds)
        for (const [name, count] of counts[kind]) this.#set(kind, name, count);
  }

  /** Returns whether the name is allowed. As in Redis, a subscription lasts as long as the rules about channels allow it. */
  #set(kind: SubscriptionKind, name: string, count: number): boolean {
    const isAllowed = this.#users.some(({ selectors }) =>
      selectors.some((selector) => selector.allowsChannel(name, kind === "pattern")),
    );
    const denied = this.#denied[kind];
    const sizeBefore = denied.size;
    setCount(this.#allowed[kind], name, isAllowed ? count : 0);
    setCount(denied, name, isAllowed ? 0 : count);
    this.#deniedBytes += (denied.size - sizeBefore) * (name.length + nameOverheadBytes);
    return isAllowed;
  }
}

function noCounts(): Counts {
  return { channel: new Map(), pattern: new Map(), shard: new Map() };
}

function setCount(counts: Map<string, number>, name: string, count: number): void {
  if (count === 0) counts.delete(name);
  else counts.set(name, count);
}
