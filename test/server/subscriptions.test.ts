import { describe, expect, test } from "bun:test";
import { Outbox } from "../../src/server/messaging/outbox.ts";
import { Subscriber } from "../../src/server/messaging/subscriber.ts";
import { Subscriptions } from "../../src/server/messaging/subscriptions.ts";
import { RecordingTarget } from "./recording-target.ts";
import { Serving } from "./serving.ts";
import { plain } from "./test-client.ts";

describe("Subscriptions", () => {
  test("publish() encodes a message once a protocol, however many listen", () => {
    const outbox = new Outbox();
    const subscriptions = new Subscriptions(outbox);
    const targets = Array.from({ length: 10_000 }, (_, at) => new RecordingTarget(at % 2 === 0 ? 2 : 3));
    for (const target of targets) new Subscriber(subscriptions, target).add("channel", "news");
    expect(subscriptions.publish("news", "hello", false)).toBe(10_000);
    outbox.send();
    expect(new Set(targets.flatMap(({ chunks }) => chunks)).size).toBe(2);
    expect(targets[9999]?.received).toEqual([["message", "news", "hello"]]);
  });

  test("publish() hands nothing on before the command is done, and then all in order", () => {
    const outbox = new Outbox();
    const subscriptions = new Subscriptions(outbox);
    const target = new RecordingTarget();
    const subscriber = new Subscriber(subscriptions, target);
    subscriber.add("channel", "a");
    subscriber.add("pattern", "?");
    subscriber.add("shard", "a");
    expect(subscriptions.publish("a", "1", false)).toBe(2);
    expect(subscriptions.publish("a", "2", true)).toBe(1);
    expect(target.received).toEqual([]);
    outbox.send();
    outbox.send();
    expect(target.received).toEqual([
      ["message", "a", "1"],
      ["pmessage", "?", "a", "1"],
      ["smessage", "a", "2"],
    ]);
  });

  test("keeps nothing of channels that nobody listens to any more", () => {
    const subscriptions = new Subscriptions(new Outbox());
    const subscriber = new Subscriber(subscriptions, new RecordingTarget());
    subscriber.add("channel", "a");
    subscriber.add("channel", "a");
    subscriber.add("pattern", "b*");
    expect([subscriber.isActive, subscriptions.listenerCount("channel", "a")]).toEqual([true, 1]);
    subscriber.clear();
    expect([subscriber.isActive, subscriptions.count("channel"), subscriptions.count("pattern")]).toEqual([
      false,
      0,
      0,
    ]);
  });
});

describe("a subscribed client", () => {
  test("is closed when it leaves more unread than client-output-buffer-limit allows its class", async () => {
    const serving = new Serving({ config: ["client-output-buffer-limit", "pubsub 1mb 0 0"] });
    const { server } = serving;
    const [reader, sleeper] = [await serving.connect(), await serving.connect()];
    for (const client of [reader, sleeper]) await client.ask("SUBSCRIBE", "news");
    expect(plain(await reader.ask("PING"))).toEqual(["pong", ""]);
    sleeper.pause();
    for (let count = 0; count < 60; count++) {
      server.messaging.subscriptions.publish("news", "x".repeat(400_000), false);
      server.messaging.send();
      server.flush();
      await reader.reply();
    }
    while (server.clientCount > 1) await Bun.sleep(1);
    expect(server.statistics.outputBufferDisconnections).toBe(1);
    expect(server.subscriptions.listenerCount("channel", "news")).toBe(1);
    serving.close();
  });
});
