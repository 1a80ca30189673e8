// A subscriber gets each message once that is published while it certainly is subscribed, and none while it is not. checker.ts judges the places.

import { type Connection, describeOperation, errorOf, type Operation } from "./operation.ts";

export interface Published {
  readonly channel: string;
  readonly text: string;
  readonly publisher: Operation;
}

/** Throws at the first message that is missing or wrong. */
export function checkMessages(connections: readonly Connection[], published: readonly Published[]): void {
  const texts = new Set(published.map(({ text }) => text));
  for (const connection of connections) {
    const received = new Set<string>();
    /** By channel, its SUBSCRIBE. */
    const subscriptions = new Map<string, Operation>();
    const spans: { from: Operation; to: Operation | null }[] = [];
    for (const operation of connection.operations) {
      const { calls, kind, reply } = operation;
      const [channel, text] = kind === "message" ? calls[0] : calls[0].slice(1);
      if (kind === "subscribe" && reply !== null && errorOf(operation) === null)
        subscriptions.set(channel, operation);
      if (kind === "unsubscribe" && subscriptions.has(channel)) {
        if (reply !== null) spans.push({ from: subscriptions.get(channel), to: operation });
        subscriptions.delete(channel);
      }
      if (kind !== "message") continue;
      const problem = !texts.has(text)
        ? "was never published"
        : received.has(text)
          ? "comes twice"
          : !subscriptions.has(channel)
            ? "comes without a subscription"
            : null;
      if (problem !== null) throw new Error(`a message ${problem}: ${describeOperation(operation)}`);
      received.add(text);
    }
    spans.push(...subscriptions.values().map((from) => ({ from, to: null })));
    for (const { channel, publisher, text } of published)
      for (const { from, to } of spans) {
        // A connection that has ended may have lost its last messages, but none before a later reply.
        const end =
          to ??
          connection.operations.findLast(
            ({ kind, reply }) => kind === "command" && reply !== null && reply.kind !== "error",
          );
        if (from.calls[0][1] !== channel || received.has(text) || !precedes(from, publisher)) continue;
        if (end !== undefined && precedes(publisher, end))
          throw new Error(
            ["a message is missing", ...[from, publisher, end].map(describeOperation)].join("\n  "),
          );
      }
  }
}

function precedes(one: Operation, other: Operation): boolean {
  const { operations } = one.connection;
  if (one.reply === null || errorOf(one) !== null) return false;
  return one.connection === other.connection
    ? operations.indexOf(one) < operations.indexOf(other)
    : one.answeredMs < other.sentMs;
}
