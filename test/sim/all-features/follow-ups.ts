// A reply promises something to the clients of all other processes too. So one of those tries it at once: it publishes on a channel whose
// subscription was confirmed, or pops from a key to which an element was added. Random clients seldom meet in so short a time.

import { chance, pick } from "../../differential/generator/values.ts";
import { isFiller } from "./call-source.ts";
import type { FaultContext } from "./fault-context.ts";
import {
  allNotifications,
  type Args,
  commandOf,
  errorOf,
  isShardChannel,
  type Operation,
} from "./operation.ts";

/** By the group of the command that has added the element. */
const blockingPops: Readonly<Record<string, string>> = { list: "BRPOP", "sorted-set": "BZPOPMIN" };

/** From now on, some replies are followed up. */
export function followUpReplies(context: FaultContext): void {
  const { audience, random, world } = context;
  audience.answered = (operation) => {
    if (errorOf(operation) !== null || !chance(random, 80)) return;
    world.whole.time.after(random.below(5), () => followUp(context, operation));
  };
}

function followUp({ audience, random }: FaultContext, operation: Operation): void {
  const [args] = operation.calls;
  const others = audience.clients.filter(
    ({ idleOn }) => idleOn !== null && idleOn !== operation.connection.target,
  );
  if (audience.isPaused || audience.isStopped || others.length === 0) return;
  // A process is quiet while a fault strikes it, and is then the most likely to be behind.
  const quiet = others.filter(({ idleOn }) => audience.quietTargets.has(idleOn));
  const client = pick(random, quiet.length > 0 ? quiet : others);
  if (operation.kind === "subscribe" && args[1] !== allNotifications) {
    if (!isShardChannel(args[1]) || audience.hasAllShardChannels(client.idleOn))
      client.sendIfIdle(audience.source.publishOn(args[1]));
  } else if (operation.kind === "command" && operation.dbIndex === 0 && args[1]?.startsWith(client.prefix)) {
    const pop = popAfter(args);
    if (pop !== null) client.sendIfIdle(pop);
  }
}

function popAfter(args: Args): Args | null {
  const name = isFiller(args) ? blockingPops[commandOf(args).group] : undefined;
  return name === undefined ? null : [name, args[1], "0.02"];
}
