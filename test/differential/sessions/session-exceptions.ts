// What sessions must leave out, since vlot does otherwise on purpose, each with its reason. Most of it concerns what a node does
// itself within a transaction whose other commands the leader has run, all at once, before.

import type { Step } from "./session-generator.ts";
import type { Args } from "../targets/target.ts";

interface OpenTransaction {
  hasPublished: boolean;
  /** Its client has begun or ceased to listen. */
  hasSubscribed: boolean;
}

/** The session without the calls whose answers differ. */
export function comparablePart(session: readonly Step[]): Step[] {
  const open = new Map<string, OpenTransaction>();
  const hasGroups = session.some(({ calls }) => calls.some((args) => args.some((arg) => ofGroups.test(arg))));
  // A client is told of the keys that its scripts are given, in Redis of those that they read.
  const hasTracking = !hasGroups && session.some(({ calls }) => calls.some(isTracking));
  return session.map((step) => {
    const calls = step.calls.filter((args) => {
      if (hasGroups && (isTracking(args) || /^watch$/i.test(args[0] ?? ""))) return false;
      if (hasTracking && /^(eval|fcall)/i.test(args[0] ?? "")) return false;
      const name = (args[0] ?? "").toLowerCase();
      if (["exec", "discard", "reset", "quit"].includes(name)) open.delete(step.client);
      const transaction = open.get(step.client);
      if (transaction !== undefined) return isComparable(args, name, transaction);
      if (name === "multi") open.set(step.client, { hasPublished: false, hasSubscribed: false });
      return true;
    });
    return { ...step, calls };
  });
}

/** Commands that change the groups of a stream. Here this is a change of the key, in Redis nobody who watches it hears of it. */
const ofGroups = /^x(ack|autoclaim|claim|group|readgroup|setid)$/i;

function isTracking(args: Args): boolean {
  return /^tracking$/i.test(args[1] ?? "");
}

function isComparable(args: Args, name: string, transaction: OpenTransaction): boolean {
  // The form of the answers after it changes with EXEC's own, as the leader has written them by then.
  if (name === "hello") return args.length === 1;
  // What the transaction reads is not remembered, and who waits may have been served by it.
  if (/^(tracking|unblock)$/i.test(args[1] ?? "")) return false;
  // Who listens is asked when all has been published, and the client itself listens from then on.
  const publishes = args.some((arg) => /publish/i.test(arg));
  const subscribes = name.endsWith("subscribe");
  if (publishes ? transaction.hasSubscribed : subscribes && transaction.hasPublished) return false;
  transaction.hasPublished ||= publishes;
  transaction.hasSubscribed ||= subscribes;
  return true;
}
