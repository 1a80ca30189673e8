// A subscriber gets each message once that is published while it certainly is subscribed, and none while it certainly is not. The messages
// come in the order of their writes. checker.ts judges their places among the replies.

import type { Causes } from "./deviations.ts";
import {
  channelOf,
  type Connection,
  describeOperation,
  endsSubscription,
  errorOf,
  isShardChannel,
  type Operation,
  precedes,
} from "./operation.ts";

export interface Published {
  readonly channel: string;
  readonly text: string;
  readonly publisher: Operation;
}

export interface MessageRun {
  /** In the order of the specification. */
  readonly published: readonly Published[];
  readonly causes: Causes;
  /** Concurrent messages may then come in any order. */
  readonly hasShards: boolean;
  readonly endMs: number;
}

/** `to` is null while it lasts. */
interface Subscription {
  readonly from: Operation;
  to: Operation | null;
  /** The writes whose messages it has got. */
  readonly publishers: Operation[];
}

/** Throws at the first message that is missing or wrong. */
export function checkMessages(connection: Connection, run: MessageRun): void {
  const { causes, endMs, published } = run;
  const { received, subscriptions } = follow(connection, run);
  for (const { channel, publisher, text } of published)
    for (const { from, publishers, to } of subscriptions) {
      const name = from.calls[0][1];
      if (channelOf(name) !== channel || received.has(`${name} ${text}`) || !precedes(from, publisher))
        continue;
      if (causes.explain("missed message", from, [publisher.sentMs, publisher.answeredMs])) continue;
      const later = publishers.find((each) => precedes(publisher, each));
      if (later !== undefined && !mayOvertake(later, publisher, run))
        fail("a message is missing before a later one", from, publisher, later);
      // A connection that has ended early may have lost its last messages.
      if (to === null ? connection.endedMs < endMs : to.reply === null || !precedes(publisher, to)) continue;
      if (to !== null && causes.explain("message", to, [to.sentMs, to.answeredMs])) continue;
      if (to !== null && mayBeLate(publisher, run)) continue;
      fail("a message is missing", from, publisher, to);
    }
}

function follow({ operations }: Connection, run: MessageRun) {
  const { causes, published } = run;
  const places = new Map(published.map(({ text }, place) => [text, place]));
  const received = new Set<string>();
  const subscriptions: Subscription[] = [];
  let lastPlace = -1;
  for (const operation of operations) {
    const { calls, kind, reply } = operation;
    const [name, text] = kind === "message" ? calls[0] : calls[0].slice(1);
    const open = subscriptions.find(({ from, to }) => from.calls[0][1] === name && to === null);
    if (kind === "subscribe" && reply !== null && errorOf(operation) === null)
      subscriptions.push({ from: operation, to: null, publishers: [] });
    for (const each of subscriptions)
      if (endsSubscription(operation, each.from.calls[0][1])) each.to ??= operation;
    if (kind !== "message") continue;
    if (!places.has(text)) fail("a message was never published", operation);
    if (received.has(`${name} ${text}`)) fail("a message comes twice", operation);
    if (open === undefined) fail("a message comes without a subscription", operation);
    const { channel, publisher } = published[places.get(text)];
    if (channel !== channelOf(name)) fail("a message comes on another channel", publisher, operation);
    if (
      precedes(publisher, open.from) &&
      !mayBeLate(publisher, run) &&
      !causes.explain("message", open.from, [open.from.sentMs, open.from.answeredMs])
    )
      fail("a message is older than the subscription", publisher, open.from, operation);
    // A shard channel's messages stay on its shard, so they have no order with those of others.
    const isOrdered = !run.hasShards || !isShardChannel(name);
    if (
      isOrdered &&
      places.get(text) < lastPlace &&
      !mayOvertake(published[lastPlace].publisher, publisher, run)
    )
      fail("a message comes after a later one", publisher, published[lastPlace].publisher, operation);
    received.add(`${name} ${text}`);
    open.publishers.push(publisher);
    if (isOrdered) lastPlace = Math.max(lastPlace, places.get(text));
  }
  return { received, subscriptions };
}

/** Whether a message of `later` may arrive before one of `earlier`. */
function mayOvertake(later: Operation, earlier: Operation, run: MessageRun): boolean {
  return run.hasShards && (!precedes(earlier, later) || mayBeLate(earlier, run));
}

/** Whether its messages may have reached another shard only after its reply. */
function mayBeLate(publisher: Operation, { causes, hasShards }: MessageRun): boolean {
  return (
    hasShards && causes.explain("overtaken message", publisher, [publisher.sentMs, publisher.answeredMs])
  );
}

function fail(problem: string, ...operations: readonly (Operation | null)[]): never {
  throw new Error(
    [problem, ...operations.flatMap((each) => (each === null ? [] : describeOperation(each)))].join("\n  "),
  );
}
