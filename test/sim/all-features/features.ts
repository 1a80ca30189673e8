// The features that a seed switches on, and that must not change any reply: a tier, a user with rules, a change feed, notifications, a
// search index and a pinned database.

import { SeededRandom } from "../../../src/base/random.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import type { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import type { Settings } from "../world/virtual-process.ts";
import type { Args } from "./operation.ts";
import type { Parts } from "./parts.ts";

const feedName = "the-feed";
export const tierBudgets = ["0", "1", "1", "1", "300", "2kb"];
export const userName = "app";
export const userDefinition = `ACL SETUSER ${userName} reset on >secret %R~* %W~* &* +@all -debug`.split(" ");

/** Whether a feed, a side workload, a probe or a fault has written the key. The specification has no such keys. */
export function isForeignKey(key: string): boolean {
  return /feed|\}all$|^(doc|kept):|fed:|^\{[xyz]\}.{4}|^(backlog|filling|removed)$/.test(key);
}

export class Features {
  readonly hasNotifications: boolean;
  readonly hasTier: boolean;
  /** The commands with which a connection begins. */
  readonly login: readonly Args[];
  /** Of all nodes. */
  readonly settings: Settings;
  readonly #random: SeededRandom;
  readonly #setUp: Args[] = [];

  /** `seesAllKeys`: the clients use commands that would find or remove the streams of a feed. */
  constructor(
    random: SeededRandom,
    parts: Parts,
    { hasShards, isLasting = false, mayPin = true, seesAllKeys },
  ) {
    const draw = (name: string, percent: number): boolean => parts.draws(random, name, percent);
    this.#random = new SeededRandom(random.uint32());
    // Tiny pages would make the large values of the probes too slow.
    this.hasTier = !isLasting && draw("tier", 25);
    this.hasNotifications = draw("notifications", 25);
    this.settings = this.hasNotifications ? { "notify-keyspace-events": "KEA" } : {};
    this.login = draw("user", 25) ? [["AUTH", userName, "secret"]] : [];
    if (this.login.length > 0) this.#setUp.push(userDefinition);
    if (!seesAllKeys && draw("change feed", 25))
      this.#setUp.push(["CHANGEFEED", "CREATE", feedName, "MAXLEN", "10", ...pick(random, [[], ["VALUES"]])]);
    if (draw("search index", 20)) this.#setUp.push("FT.CREATE index ON HASH SCHEMA a TEXT b TAG".split(" "));
    if (hasShards && mayPin && draw("pinned database", 20)) this.#setUp.push(["CLUSTER", "PINDB", "1"]);
  }

  /** The commands that `setUp` sends. */
  get setUpCalls(): readonly Args[] {
    return this.#setUp;
  }

  /** To be called when the cluster has formed. */
  setUp({ shards, whole }: GatewayWorld): void {
    const random = this.#random;
    for (const machine of this.hasTier ? whole.machines.filter(({ isWitness }) => !isWitness) : []) {
      const { disk, process } = machine;
      const budget = pick(random, tierBudgets);
      disk.isCached = () => chance(random, 30);
      machine.reconfigure({ "tier-memory": budget });
      process.run(() => void process.config.set(["tier-memory", budget]));
    }
    for (const args of this.#setUp) {
      const reply = textOf(whole.call(shards[0].leader.name, args));
      if (reply !== "OK") throw new Error(`${args.join(" ")} has got ${reply}`);
    }
  }
}
