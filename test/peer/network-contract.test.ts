// What every network promises to the links that stand on it: real sockets, the network in memory on which the links are tested, and the
// one of the simulator. What real sockets do beyond that is in sockets/bun-network.test.ts.

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { systemClock } from "../../src/platform/system-clock.ts";
import type {
  Connection,
  ConnectionHandlers,
  Dial,
  DialHandlers,
  Network,
} from "../../src/peer/connection.ts";
import { BunNetwork, SocketConnection } from "../../src/peer/sockets/bun-network.ts";
import { plainStation, VirtualNetwork } from "../sim/world/virtual-network.ts";
import { VirtualTime } from "../sim/world/virtual-time.ts";
import { FakeNetwork } from "./fake-network.ts";
import { VirtualClock } from "./virtual-clock.ts";

interface Address {
  readonly host: string;
  readonly port: number;
}

/** The other side of a connection, which may leave what comes unread. */
interface Accepted {
  readonly connection: Connection;
  pause(): void;
  resume(): void;
}

type Accept = (accepted: Accepted) => ConnectionHandlers;

/** A network with one place where somebody listens and one where nobody does. */
interface Scene {
  readonly network: Network;
  readonly served: Address;
  readonly deserted: Address;
  /** Lets some time pass in which things may happen. */
  pass(): Promise<void>;
  end(): void;
}

describe("BunNetwork keeps the contract:", () => contractOf(socketScene));
describe("FakeNetwork keeps the contract:", () => contractOf(fakeScene));
describe("VirtualNetwork keeps the contract:", () => contractOf(virtualScene));

function socketScene(accept: Accept): Scene {
  const listen = (accepts: Accept) =>
    Bun.listen<ConnectionHandlers>({
      hostname: "127.0.0.1",
      port: 0,
      socket: {
        open: (socket) => {
          const connection = new SocketConnection(socket);
          const pause = (): void => socket.pause();
          const resume = (): void => socket.resume();
          socket.data = accepts({ connection, pause, resume });
        },
        data: (socket, chunk) => socket.data.data(chunk),
        drain: (socket) => socket.data.drain(),
        close: (socket) => socket.data.closed(),
      },
    });
  const listener = listen(accept);
  const closed = listen(accept);
  closed.stop(true);
  return {
    network: new BunNetwork(systemClock),
    served: { host: "127.0.0.1", port: listener.port },
    deserted: { host: "127.0.0.1", port: closed.port },
    pass: () => Bun.sleep(1),
    end: () => listener.stop(true),
  };
}

function fakeScene(accept: Accept): Scene {
  const clock = new VirtualClock();
  const network = new FakeNetwork(clock, new SeededRandom(1));
  network.listen("10.0.0.1", 1, (end) =>
    accept({
      connection: end,
      pause: () => void network.clogged.add(end),
      resume: () => {
        network.clogged.delete(end);
        end.scheduleDelivery();
      },
    }),
  );
  return {
    network,
    served: { host: "10.0.0.1", port: 1 },
    deserted: { host: "10.0.0.1", port: 2 },
    pass: async () => clock.advance(1),
    end: () => undefined,
  };
}

function virtualScene(accept: Accept): Scene {
  const time = new VirtualTime();
  const network = new VirtualNetwork(time, new SeededRandom(1));
  for (const name of ["here", "there", "deserted"]) network.switchOn(name);
  network.listen(plainStation("there"), (end) => {
    const connection: Connection = {
      remoteAddress: end.other.host,
      write: (bytes) => end.write(bytes),
      close: () => end.end(),
    };
    const handlers = accept({ connection, pause: () => end.pause(), resume: () => end.resume() });
    return {
      data: (chunk) => handlers.data(chunk),
      drain: () => handlers.drain(),
      ended: () => end.end(),
      closed: () => handlers.closed(),
    };
  });
  return {
    network: network.of(plainStation("here")),
    served: { host: "there", port: 1 },
    deserted: { host: "deserted", port: 1 },
    pass: async () => time.runUntil(time.nowMs + 1),
    end: () => undefined,
  };
}

/** Somebody at one end of a connection, who remembers what happened. */
class Ear implements DialHandlers {
  /** All but the data. */
  readonly events: string[] = [];
  readonly #chunks: Buffer[] = [];
  connection: Connection | null = null;

  get heard(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  resolved(): void {
    this.events.push("resolved");
  }

  connected(connection: Connection): void {
    this.connection = connection;
    this.events.push("connected");
  }

  failed(reason: string): void {
    this.events.push(reason);
  }

  data(chunk: Uint8Array): void {
    if (this.events.includes("closed")) this.events.push("data after the end");
    this.#chunks.push(Buffer.from(chunk));
  }

  drain(): void {
    this.events.push("drain");
  }

  closed(): void {
    this.events.push("closed");
  }
}

function contractOf(sceneOf: (accept: Accept) => Scene): void {
  let scene: Scene;
  /** Both ends of every connection that was accepted, as the other side sees it. */
  let others: { readonly accepted: Accepted; readonly ear: Ear }[] = [];

  /** What the other side says at once. */
  let greeting = "";

  beforeEach(() => {
    others = [];
    greeting = "";
    scene = sceneOf((accepted) => {
      const ear = new Ear();
      others.push({ accepted, ear });
      if (greeting !== "") accepted.connection.write(Buffer.from(greeting));
      return ear;
    });
  });

  afterEach(() => scene.end());

  async function until(condition: () => boolean): Promise<void> {
    for (let round = 0; round < 3000 && !condition(); round++) await scene.pass();
    expect(condition()).toBeTrue();
  }

  async function passMany(): Promise<void> {
    for (let round = 0; round < 50; round++) await scene.pass();
  }

  function dial({ host, port }: Address): { ear: Ear; dialled: Dial } {
    const ear = new Ear();
    const dialled = scene.network.connect(host, port, 2000, ear);
    // None is called from inside.
    expect(ear.events).toEqual([]);
    return { ear, dialled };
  }

  async function connect() {
    const { ear, dialled } = dial(scene.served);
    await until(() => ear.connection !== null && others.length > 0);
    return { ear, dialled, connection: ear.connection!, other: others.at(-1)! };
  }

  test("an attempt ends in a connection to the address, or in the reason why there is none", async () => {
    const { ear, connection } = await connect();
    expect([connection.remoteAddress, ...ear.events]).toEqual([scene.served.host, "connected"]);
    const failing = dial(scene.deserted).ear;
    await until(() => failing.events.length > 0);
    expect(failing.events).toEqual(["ECONNREFUSED"]);
  });

  test("bytes arrive whole and in order, both ways, though the writer uses their memory again", async () => {
    const { ear, connection, other } = await connect();
    for (let number = 0; number < 100; number++) {
      const bytes = Buffer.alloc(10, number);
      expect([connection.write(bytes), other.accepted.connection.write(bytes)]).toEqual([10, 10]);
      bytes.fill(0xff);
    }
    await until(() => ear.heard.length === 1000 && other.ear.heard.length === 1000);
    const expected = Buffer.concat(Array.from({ length: 100 }, (_, number) => Buffer.alloc(10, number)));
    expect([ear.heard.equals(expected), other.ear.heard.equals(expected)]).toEqual([true, true]);
    expect([ear.events, other.ear.events]).toEqual([["connected"], []]);
  });

  test("whoever is connected to may speak first", async () => {
    greeting = "welcome";
    const { ear } = await connect();
    await until(() => ear.heard.toString() === greeting);
    expect(ear.events).toEqual(["connected"]);
  });

  test("write() takes a part while the other side does not read, and drain() says when to go on", async () => {
    const { ear, connection, other } = await connect();
    other.accepted.pause();
    const block = new Uint8Array(1024 * 1024);
    let written = 0;
    for (let taken = block.length; taken === block.length; written += taken) taken = connection.write(block);
    expect(written).toBeLessThan(100 * 1024 * 1024);
    await passMany();
    // A system may take more by itself, but not for long.
    while (ear.events.includes("drain")) {
      ear.events.splice(ear.events.indexOf("drain"), 1);
      written += connection.write(block);
      await passMany();
    }
    other.accepted.resume();
    await until(() => ear.events.includes("drain"));
    await until(() => other.ear.heard.length === written);
    expect(connection.write(block.subarray(0, 1))).toBe(1);
  });

  test("close() delivers what was taken, both sides hear of the end once, and write() answers -1", async () => {
    for (const isOurs of [true, false]) {
      const { ear, connection, other } = await connect();
      const [closing, hearing] = isOurs ? [connection, other.ear] : [other.accepted.connection, ear];
      closing.write(Buffer.alloc(5000, 7));
      closing.close();
      closing.close();
      expect(closing.write(Buffer.from("x"))).toBe(-1);
      await until(() => ear.events.includes("closed") && other.ear.events.includes("closed"));
      await passMany();
      expect(hearing.heard.equals(Buffer.alloc(5000, 7))).toBeTrue();
      expect([ear.events, other.ear.events]).toEqual([["connected", "closed"], ["closed"]]);
      for (const end of [connection, other.accepted.connection]) expect(end.write(Buffer.from("x"))).toBe(-1);
      connection.close();
    }
  });

  test("cancel() silences an attempt, and changes nothing once there is a connection", async () => {
    const { ear, dialled } = dial(scene.served);
    dialled.cancel();
    await passMany();
    expect(ear.events).toEqual([]);
    expect(others.every((other) => other.ear.events.includes("closed"))).toBeTrue();
    const later = await connect();
    later.dialled.cancel();
    later.connection.write(Buffer.from("still here"));
    await until(() => later.other.ear.heard.toString() === "still here");
  });
}
