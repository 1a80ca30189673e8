// Real sockets where they do more than network-contract.test.ts asks of every network, and the links on them.

import { afterEach, describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { systemClock } from "../../../src/platform/system-clock.ts";
import { BunNetwork } from "../../../src/peer/sockets/bun-network.ts";
import type { Connection, ConnectionHandlers, DialHandlers } from "../../../src/peer/connection.ts";
import { type Addresses, HostNames } from "../../../src/peer/sockets/host-names.ts";
import { Transport } from "../../../src/peer/transport.ts";
import { defaultTransportOptions } from "../../../src/peer/transport-options.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { Acceptor, listen } from "../acceptor.ts";
import { appendEntries, appendEntriesResponse, heartbeat } from "../messages.ts";
import { RecordingListener } from "../recording-listener.ts";
import { quiet } from "../test-world.ts";
import { silentLogger } from "../../support/silent-logger.ts";
import { Watchdog } from "../../support/watchdog.ts";

type Accept = (connection: Connection) => ConnectionHandlers;

const cleanups: (() => void)[] = [];

/** A connection timeout that does not expire during a test, however slow the machine is. */
const noTimeout = 2 ** 30;

afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

/** Listens until the test is over; returns the port. */
function listenOn(accept: Accept, hostname?: string): number {
  const listener = listen(accept, hostname);
  cleanups.push(() => listener.stop(true));
  return listener.port;
}

/** What becomes of an attempt to connect. */
function dial(
  host: string,
  port: number,
  timeoutMs = noTimeout,
  network = new BunNetwork(systemClock),
): Promise<{ events: string[]; connection: Connection | null }> {
  return new Promise((done) => {
    const events: string[] = [];
    const handlers: DialHandlers = {
      resolved: () => events.push("resolved"),
      connected: (connection) => {
        events.push("connected");
        done({ events, connection });
      },
      failed: (reason) => {
        events.push(reason);
        done({ events, connection: null });
      },
      data: (chunk) => events.push(`data ${chunk.length}`),
      drain: () => events.push("drain"),
      closed: () => events.push("closed"),
    };
    network.connect(host, port, timeoutMs, handlers);
    events.push("returned");
  });
}

async function until(condition: () => boolean): Promise<void> {
  using watchdog = new Watchdog("a condition");
  while (!condition() && !watchdog.hasExpired) await Bun.sleep(2);
  expect(condition()).toBeTrue();
}

describe("BunNetwork", () => {
  test("connects to a name after resolving it", async () => {
    const port = listenOn(() => quiet);
    const { events, connection } = await dial("localhost", port);
    expect(events).toEqual(["returned", "resolved", "connected"]);
    expect(connection!.remoteAddress).toBe("127.0.0.1");
    connection!.close();
  });

  test("cancel() silences the attempt while a name is looked up", async () => {
    const port = listenOn(() => quiet);
    const events: string[] = [];
    const note = (event: string) => () => void events.push(event);
    const handlers: DialHandlers = {
      resolved: note("resolved"),
      connected: note("connected"),
      failed: note("failed"),
      data: note("data"),
      drain: note("drain"),
      closed: note("closed"),
    };
    new BunNetwork(systemClock).connect("localhost", port, 50, handlers).cancel();
    await Bun.sleep(60);
    expect(events).toEqual([]);
  });

  test("connects to an IPv6 address", async () => {
    const port = listenOn(() => quiet, "::1");
    const { events, connection } = await dial("::1", port);
    expect(events.at(-1)).toBe("connected");
    connection!.close();
  });

  test("says why it cannot connect", async () => {
    const unknown = await dial("no-such-host.invalid", 1, 2000);
    expect(unknown.events.at(-1)).toStartWith("cannot resolve no-such-host.invalid: ");
    expect((await dial("127.0.0.1", 70_000)).connection).toBeNull();
  });
});

describe("BunNetwork, of a name", () => {
  /** A network for which `answers` are what is found of any name, one after the other; the last for good. */
  function networkWith(...answers: readonly (Addresses | Promise<Addresses>)[]): BunNetwork {
    let asked = 0;
    const answer = async (): Promise<Addresses> =>
      answers[Math.min(asked++, answers.length - 1)] ?? "nothing";
    return new BunNetwork(systemClock, new HostNames(answer));
  }

  const never = new Promise<Addresses>(() => undefined);

  test("dials where the host last answered when the name has no address any more, or none in time", async () => {
    const port = listenOn(() => quiet);
    const network = networkWith(["127.0.0.1"], "ENOTFOUND", never);
    for (let time = 0; time < 3; time++) {
      const { events, connection } = await dial("node", port, noTimeout, network);
      expect(events).toEqual(["returned", "resolved", "connected"]);
      connection!.close();
    }
  });

  test("prefers what is found, however late, to what is remembered", async () => {
    const port = listenOn(() => quiet, "127.0.0.2");
    // The timeout never ends, so that a stall of this process cannot decide the result.
    const clock = { ...systemClock, after: (ms, due) => systemClock.after(ms < 200 ? ms : noTimeout, due) };
    const answers = [async () => ["127.0.0.1"], () => Bun.sleep(100).then(() => ["127.0.0.2"])];
    const network = new BunNetwork(clock, new HostNames(() => answers.shift()()));
    const before = listen(() => quiet);
    (await dial("node", before.port, noTimeout, network)).connection!.close();
    before.stop(true);
    // After 50 ms the old address is tried, and refuses.
    const { events, connection } = await dial("node", port, 200, network);
    expect(events).toEqual(["returned", "resolved", "connected"]);
    expect(connection!.remoteAddress).toBe("127.0.0.2");
    connection!.close();
  });

  test("says that it has no address when it never had one", async () => {
    const network = networkWith("ENOTFOUND", never);
    expect((await dial("node", 1, noTimeout, network)).events.at(-1)).toBe("cannot resolve node: ENOTFOUND");
    expect((await dial("node", 1, 20, network)).events.at(-1)).toBe("cannot resolve node: no answer in time");
  });

  test("tries each address, and tells what became of the last", async () => {
    const port = listenOn(() => quiet, "127.0.0.2");
    const network = networkWith(["127.0.0.1", "127.0.0.2"], ["127.0.0.1", "127.0.0.3"]);
    const { connection } = await dial("node", port, noTimeout, network);
    expect(connection!.remoteAddress).toBe("127.0.0.2");
    connection!.close();
    expect((await dial("node", port, noTimeout, network)).events).toEqual([
      "returned",
      "resolved",
      "ECONNREFUSED",
    ]);
  });
});

describe("two transports over loopback", () => {
  function node(id: number, records: readonly Uint8Array[] = []) {
    const listener = new RecordingListener();
    const transport: Transport = new Transport(
      {
        clusterId: "c".repeat(32),
        nodeId: id,
        clock: systemClock,
        network: new BunNetwork(systemClock),
        random: new SeededRandom(id),
        logger: silentLogger,
        featureLevel,
        clusterLevel: () => featureLevel,
        options: { ...defaultTransportOptions, credentials: { user: "default", password: "pass" } },
      },
      listener,
      { recordsOf: () => records, isKnown: () => "unknown" },
    );
    cleanups.push(() => transport.stop());
    const port = listenOn((connection) => new Acceptor(connection, () => transport, "pass"));
    return { id, listener, transport, port, member: { id, host: "localhost", port, voting: true } };
  }

  test("exchange messages, entries of many megabytes and clients' traffic", async () => {
    const large = new Uint8Array(24 * 1024 * 1024).fill(7);
    const a = node(1, [large.subarray(0, 1000), large.subarray(1000)]);
    const b = node(2);
    a.transport.setMembers([a.member, b.member]);
    await until(() => a.listener.events.length === 3);
    expect(a.transport.send(appendEntries(1, 2, { prevLogIndex: 1, lastEntryIndex: 3 }))).toBeTrue();
    expect(a.transport.send(heartbeat(1, 2))).toBeTrue();
    await until(() => b.listener.messages.length === 2);
    // The heartbeat did not wait for the entries.
    expect(b.listener.messages[0]!.message).toEqual(heartbeat(1, 2));
    expect(Buffer.from(b.listener.messages[1]!.records!).equals(large)).toBeTrue();
    expect(b.transport.send(appendEntriesResponse(2, 1))).toBeTrue();
    await until(() => a.listener.messages.length === 1);
    const args = ["SET", "k\xff\x80", "\xe9".repeat(3_000_000)];
    const request = {
      kind: "request",
      term: 0,
      requestId: 1,
      clientId: 1,
      dbIndex: 0,
      protocol: 3,
      noTouch: false,
      user: "default",
      args,
    } as const;
    expect(a.transport.proxySenderTo(2)?.request(request)).toBeTrue();
    await until(() => b.listener.requests.length === 1);
    expect(b.listener.requests[0]!.item).toEqual(request);
    b.listener.requests[0]!.session.sender.response({
      kind: "reply",
      requestId: 1,
      bytes: large,
    });
    await until(() => a.listener.responses.length === 1);
    const response = a.listener.responses[0]!;
    expect(response.kind === "reply" && Buffer.from(response.bytes).equals(large)).toBeTrue();
  });

  test("find each other again after one has gone and come back at the same port", async () => {
    const a = node(1);
    const b = node(2);
    a.transport.setMembers([b.member]);
    await until(() => a.listener.events.length === 3);
    b.transport.stop();
    await until(() => a.listener.events.filter((event) => event.endsWith("outgoing")).length === 3);
    a.listener.clear();
    await until(() => a.listener.events.filter((event) => event.startsWith("connected")).length >= 3);
    expect(a.transport.send(heartbeat(1, 2))).toBeTrue();
    await until(() => b.listener.messages.length === 1);
  });
});

test("an exception of a handler ends the process, as any other does", async () => {
  const script = `
    import { BunNetwork } from "${import.meta.dir}/../../../src/peer/sockets/bun-network.ts";
    import { systemClock } from "${import.meta.dir}/../../../src/platform/system-clock.ts";
    const listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { open: (s) => void s.write("x"), data() {} } });
    const nothing = () => undefined;
    new BunNetwork(systemClock).connect("127.0.0.1", listener.port, ${noTimeout}, {
      resolved: nothing, connected: nothing, failed: nothing, drain: nothing, closed: nothing,
      data() {
        setTimeout(() => process.exit(0), 2000);
        throw new Error("broken promise");
      },
    });
  `;
  const child = Bun.spawn([process.execPath, "-e", script], { stdout: "ignore", stderr: "pipe" });
  const errors = await new Response(child.stderr).text();
  expect(await child.exited).not.toBe(0);
  expect(errors).toContain("broken promise");
});
