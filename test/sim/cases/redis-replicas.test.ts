// When a node disconnects a Redis replica that does not read, and what the documented user may do.

import { expect, test } from "bun:test";
import type { Connection } from "../../../src/peer/connection.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { readPages } from "../../docs/pages.ts";
import { plainStation } from "../world/virtual-network.ts";
import { virtualPort } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

/** More than a virtual connection holds. */
const largeBytes = 300_000;

/** One node with `repl-timeout` 2, and the connection of a replica. */
class Link {
  readonly world = new VirtualWorld({ seed: 1, machines: 1, settings: { "repl-timeout": "2" } });
  readonly admin: Talk;
  received = "";
  #connection: Connection | null = null;

  constructor() {
    this.world.formCluster();
    this.admin = new Talk(this.world, "n1");
    this.world.network.of(plainStation("replica", true)).connect("n1", virtualPort, 1000, {
      resolved: () => undefined,
      connected: (connection) => (this.#connection = connection),
      failed: () => undefined,
      drain: () => undefined,
      closed: () => undefined,
      data: (chunk) => (this.received += Buffer.from(chunk).toString("latin1")),
    });
    this.world.runUntil("a connection", () => this.#connection !== null);
  }

  /** Of the replica in INFO; undefined once it is disconnected. */
  get state(): string | undefined {
    return /state=\w+/.exec(this.admin.ask("INFO replication")[0]!)?.[0];
  }

  send(...lines: readonly string[]): void {
    this.#connection!.write(encodeRequests(lines.map((line) => line.split(" "))));
    this.world.runUntil("a full sync", () => this.received.includes("+FULLRESYNC"));
  }

  /** Stores a value that cannot be compressed, and ends in `end`. */
  writeLarge(): void {
    const bytes = Buffer.from(Array.from({ length: largeBytes }, () => this.world.random.below(256)));
    this.world.expectCall("n1", ["SET", "large", `${bytes.toString("latin1")}end`], /^OK$/);
  }

  /** Returns the function that resumes reading. */
  stopReading(): () => void {
    return this.world.network.cut("n1", "replica");
  }

  sendEmptyLines(seconds: number): void {
    for (let left = seconds; left > 0; left--) {
      this.#connection!.write(Buffer.from("\n"));
      this.world.run(1000);
    }
  }
}

test("a replica that loads for longer than repl-timeout stays connected, and gets the writes of that time", () => {
  const link = new Link();
  link.send("PSYNC ? -1");
  link.world.run(100);
  const resume = link.stopReading();
  link.writeLarge();
  link.sendEmptyLines(6);
  expect(link.admin.ask("INFO replication")[0]).toMatch(/state=online,offset=0,lag=[01]\b/);
  resume();
  link.sendEmptyLines(1);
  expect(link.received.includes("end\r\n")).toBe(true);
  link.world.run(2000);
  expect(link.state).toBeUndefined();
});

test("a replica may pause within the RDB file for as long as it sends empty lines", () => {
  const link = new Link();
  link.writeLarge();
  link.send("PSYNC ? -1");
  const resume = link.stopReading();
  link.sendEmptyLines(62);
  expect(link.state).toBe("state=send_bulk");
  resume();
  link.sendEmptyLines(1);
  expect(link.state).toBe("state=online");
});

test("a replica that neither reads the RDB file nor sends anything is disconnected", () => {
  const link = new Link();
  link.writeLarge();
  link.send("PSYNC ? -1");
  link.stopReading();
  link.world.run(2500);
  expect(link.state).toBeUndefined();
});

test("the documented user may send what RedisShake sends", () => {
  const { text } = readPages().find(({ path }) => path === "docs/reference/redis-replicas.md")!;
  const link = new Link();
  expect(link.admin.ask(/ACL SETUSER copier .*/.exec(text)![0])).toEqual(["OK"]);
  link.send("AUTH copier secret", "PING", "INFO replication", "REPLCONF listening-port 0", "PSYNC ? -1");
  expect(link.received).toContain("role:master");
  expect(link.received).not.toContain("NOPERM");
});
