// The replica's side of replication against redis-server: with and without a disk between, logins, refusals.

import { expect, test } from "bun:test";
import { RedisSourceError } from "../../src/cli/import/import-errors.ts";
import { downloadRdb } from "../../src/cli/import/redis-source.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { systemClock } from "../../src/platform/system-clock.ts";
import { BunNetwork } from "../../src/peer/sockets/bun-network.ts";
import type { Credentials } from "../../src/peer/hello.ts";
import { KeyspaceImport } from "../../src/rdb/keyspace-import.ts";
import { freePorts } from "../support/free-ports.ts";
import { RespClient } from "../support/resp-client.ts";
import { RedisServer } from "./targets/redis-server.ts";
import { withRedis } from "./targets/with-redis.ts";

const network = new BunNetwork(systemClock);
const keys = 2000;
const valueBytes = 1000;

interface Source {
  readonly port: number;
  readonly client: RespClient;
}

/** Runs `work` with a redis-server of its own that has `keys` keys and listens on a port. */
async function withSource(args: readonly string[], work: (source: Source) => Promise<void>): Promise<void> {
  const [port = 0] = freePorts(1);
  const listening = ["--port", String(port), "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0"];
  const redis = await RedisServer.start({ args: [...listening, ...args] });
  try {
    const client = await RespClient.connect(port);
    await client.pipeline(
      Array.from({ length: keys }, (_, at) => ["SET", `key:${at}`, String(at).padEnd(valueBytes, "x")]),
    );
    await work({ port, client });
    client.close();
  } finally {
    await redis.stop();
  }
}

function download(port: number, login: Credentials | null): Promise<void> {
  const receive = (): void => undefined;
  return downloadRdb({ network, clock: systemClock, address: { host: "127.0.0.1", port }, login, receive });
}

/** The code and text of the error with which a download ends. */
async function failureOf(port: number, login: Credentials | null = null): Promise<[string, string]> {
  try {
    await download(port, login);
  } catch (error) {
    if (error instanceof RedisSourceError) return [error.code, error.message];
    throw error;
  }
  throw new Error("the download succeeded");
}

withRedis("downloadRdb()", () => {
  test.each([
    ["written to disk first", ["--repl-diskless-sync", "no"]],
    ["made on the way", ["--repl-diskless-sync", "yes"]],
  ])("gets all data as a file %s", async (_, args) => {
    await withSource([...args, "--rdbcompression", "no"], async ({ port }) => {
      const keyspace = new Keyspace(16);
      keyspace.beginEntry(Date.now());
      const running = new KeyspaceImport(keyspace);
      const progress: (readonly [number, number | null])[] = [];
      await downloadRdb({
        network,
        clock: systemClock,
        address: { host: "localhost", port },
        login: null,
        receive: (chunk) => running.push(chunk),
        progress: (...step) => void progress.push(step),
      });
      expect(running.finish().stored).toBe(keys);
      expect(keyspace.db(0).peek("key:7")?.value).toBe("7".padEnd(valueBytes, "x"));
      const [received = 0, total] = progress.at(-1) ?? [];
      expect(received).toBeGreaterThan(keys * valueBytes);
      expect(total).toBe(args.includes("no") ? received : null);
    });
  });

  test("logs in with a password, or as a user who may do nothing else", async () => {
    await withSource([], async ({ port, client }) => {
      await client.ask("ACL", "SETUSER", "copier", "on", ">word", "+psync", "+replconf", "+ping");
      await client.ask("ACL", "SETUSER", "reader", "on", ">word", "+@read", "+ping");
      await client.ask("CONFIG", "SET", "requirepass", "secret");
      await download(port, { user: "default", password: "secret" });
      await download(port, { user: "copier", password: "word" });
      const [code, text] = await failureOf(port);
      expect([code, text]).toEqual([
        "REFUSED",
        expect.stringContaining(`127.0.0.1:${port}: it refused PING: NOAUTH`),
      ]);
      expect(await failureOf(port, { user: "copier", password: "no" })).toEqual([
        "REFUSED",
        expect.stringContaining("The user or the password is wrong."),
      ]);
      expect(await failureOf(port, { user: "reader", password: "word" })).toEqual([
        "NO_REPLICATION",
        expect.stringContaining("it refused PSYNC and SYNC: NOPERM"),
      ]);
    });
  });

  test("says so when the server is a replica without master, or gone", async () => {
    const [nobody = 0] = freePorts(1);
    expect(await failureOf(nobody)).toEqual([
      "UNREACHABLE",
      `127.0.0.1:${nobody}: no connection: ECONNREFUSED`,
    ]);
    await withSource([], async ({ port, client }) => {
      await client.ask("REPLICAOF", "127.0.0.1", String(nobody));
      expect(await failureOf(port)).toEqual(["REFUSED", expect.stringContaining("import from the master")]);
    });
  });
});
