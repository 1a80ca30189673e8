// `vlot cli` beside redis-cli, and through redirections and lost connections.

import { expect } from "bun:test";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import { WitnessSite } from "../../support/witness-site.ts";

const shared = new SharedCluster(3);

/** That of Redis 7.2. Older ones indent RESP3 maps in another way. */
const redisCli = join(dirname(process.env["REDIS_72_SERVER"] ?? "/missing/"), "redis-cli");

/** A running client; its output is a byte string. */
class Client {
  output = "";
  readonly child: Bun.Subprocess<"pipe", "pipe", "pipe">;
  readonly ended: Promise<{ status: number | null; output: string; errors: string }>;

  constructor(place: Place, command: readonly string[]) {
    this.child = place.adopt(Bun.spawn([...command], { stdin: "pipe", stdout: "pipe", stderr: "pipe" }));
    this.ended = this.#read();
  }

  async type(lines: string, awaited: string): Promise<void> {
    void this.child.stdin.write(lines);
    await this.child.stdin.flush();
    await until(awaited, () => this.output.includes(awaited));
  }

  finish(input = ""): Client["ended"] {
    void this.child.stdin.write(Buffer.from(input, "latin1"));
    void this.child.stdin.end();
    return this.ended;
  }

  async #read(): Client["ended"] {
    for await (const chunk of this.child.stdout) this.output += Buffer.from(chunk).toString("latin1");
    await this.child.exited;
    return { status: this.child.exitCode, output: this.output, errors: await this.child.stderr.text() };
  }
}

function cli(place: Place, ...args: readonly string[]): Client {
  return new Client(place, [vlotExecutable(), "cli", ...args]);
}

function printed(output: string): Awaited<Client["ended"]> {
  return { status: 0, output, errors: "" };
}

const calls = [
  'SET "a b" "\\x00\\xff\\"\\\\\\n\xc3\xa9"',
  "GET 'a b'",
  "GET missing",
  "",
  "INCR 'a b'",
  "INCRBY n -9223372036854775808",
  'GET "unbalanced',
  "RPUSH l 1 2 3 4 5 6 7 8 9 '' 11",
  "LRANGE l 0 -1",
  "LRANGE none 0 -1",
  "EVAL \"return {1,{2,{},{'x',false}},3,4,5,6,7,8,9,{10,{ok='fine'}}}\" 0",
  ...["MULTI", "HSET h f v g w", "LPOP h", "SADD s m", "ZADD z 1.5 m inf i", "EXEC"],
  "XADD x 1-1 f v",
  "XREAD STREAMS x 0",
  "INFO keyspace",
  "UNSUBSCRIBE a",
  ...["SELECT 3", "DBSIZE", "SELECT 0"],
];
const callsOfResp3 = [
  ...["HGETALL h", "HGETALL none", "SMEMBERS s", "SMEMBERS none", "ZRANGE z 0 -1 WITHSCORES", "GET missing"],
  "XREAD STREAMS x 0",
  "INFO keyspace",
  'EVAL "redis.setresp(3) return {true,false,{map={k={1}}}}" 0',
];

if (existsSync(redisCli))
  scenario("vlot cli prints what redis-cli prints, in both forms", async (place) => {
    const [leader] = (await shared.lend(place)).nodes;
    const input = [...calls, "HELLO 3", ...callsOfResp3].join("\n");
    for (const form of [[], ["--no-raw"]]) {
      const outputs: string[] = [];
      for (const program of [
        [redisCli, "-p"],
        [vlotExecutable(), "cli"],
      ]) {
        await leader!.ask("FLUSHALL");
        const { output } = await new Client(place, [...program, String(leader!.port), ...form]).finish(input);
        outputs.push(output.replace(/\b(id\D+)\d+/, "$1"));
      }
      expect(outputs[1]).toBe(outputs[0]!);
    }
  });

scenario(
  "vlot cli takes arguments with dashes, follows redirections, and tells errors by its status",
  async (place) => {
    const [leader, follower] = (await shared.lend(place)).addresses as [string, string];
    expect(await cli(place, "-n", "2", follower, "RPUSH", "l", "--help", "-n", "é").finish()).toEqual(
      printed("3\n"),
    );
    expect(await cli(place, `redis://${leader}/2`, "--no-raw", "LRANGE", "l", "0", "-1").finish()).toEqual(
      printed('1) "--help"\n2) "-n"\n3) "\\xc3\\xa9"\n'),
    );
    expect(await cli(place, follower, "-x", "ECHO").finish("\xff\n\0")).toEqual(printed("\xff\n\0\n"));
    expect(await cli(place, follower, "--db", "2", "GET", "l").finish()).toMatchObject({ status: 1 });
    expect(await cli(place, `127.0.0.1:${freePorts(1)[0]}`, "PING").finish()).toMatchObject({ status: 5 });
    expect(await cli(place, "GET", "l").finish()).toMatchObject({ status: 2 });
    expect(
      await cli(place, follower).finish("SELECT 2\nUNSUBSCRIBE a b\nMULTI\nECHO x\nLLEN l\nEXEC\nLLEN l"),
    ).toEqual({
      status: 0,
      output: "OK\nunsubscribe\na\n0\nunsubscribe\nb\n0\nOK\nQUEUED\nQUEUED\nx\n3\n3\n",
      errors: `-> Redirected to ${leader}\n`,
    });
    for (const spoiler of ["NONSENSE", 'SET "b']) {
      const { status } = await cli(place, follower).finish(`MULTI\n${spoiler}\nSET a 1\nEXEC`);
      expect([status, await cli(place, leader, "EXISTS", "a").finish()]).toEqual([1, printed("0\n")]);
    }
  },
);

scenario(
  "vlot cli runs what was meant or fails, whatever its flags and its input look like",
  async (place) => {
    const [leader] = (await shared.lend(place)).nodes;
    const { address, port } = leader;
    expect(await cli(place, "-h", "127.0.0.1", "-p", String(port), "SET", "k", "v").finish()).toEqual(
      printed("OK\n"),
    );
    expect(await cli(place, address).finish("\xef\xbb\xbfSELECT 2\r\nFLUSHDB\r\n")).toEqual(
      printed("OK\nOK\n"),
    );
    const results = await Promise.all([
      cli(place, address).finish("SELECT 99\nFLUSHDB\n"),
      cli(place, address).finish("DEL a\rGET k\r"),
      cli(place, address).finish("\xff\xfeP\0\n\0"),
      cli(place, address, "-h", "DEL", "k").finish(),
      cli(place, `127.0.0.1:${freePorts(1)[0]}`).finish(),
      runVlot(place, ["help", "cli", address, "DEL", "k"]),
      runVlot(place, ["backup", address, "--quiet", "-x"]),
    ]);
    expect(results.map(({ status }) => status)).toEqual([1, 2, 2, 2, 5, 0, 2]);
    expect(await leader.ask("GET", "k")).toBe("v");
  },
);

scenario(
  "vlot cli waits for messages and elements, and sends nothing again after a lost connection",
  async (place) => {
    const [leader, follower] = (await shared.lend(place)).nodes;
    const subscriber = cli(place, follower!.address);
    await subscriber.type("SUBSCRIBE c\n", "subscribe\nc\n1\n");
    const monitor = cli(place, leader!.address, "MONITOR");
    await monitor.type("", "OK\n");
    await leader!.ask("PUBLISH", "c", "hello");
    await subscriber.type("", "message\nc\nhello\n");
    await monitor.type("", '"c" "hello"\n');

    const blocked = cli(place, follower!.address).finish("BLPOP q 0\nBLPOP q 0\nINCR n\n");
    await leader!.ask("RPUSH", "q", "element");
    await until("the second pop", () => monitor.output.split('"BLPOP"').length === 3);
    const watcher = cli(place, leader!.address);
    await watcher.type("WATCH n\nMULTI\nINCR n\n", "QUEUED");
    await leader!.ask("CLIENT", "KILL", "TYPE", "normal");
    expect(await blocked).toMatchObject({ status: 5, output: "q\nelement\n" });
    expect((await blocked).errors).toContain("the command may have been executed");
    expect(await watcher.finish("EXEC\n")).toMatchObject({ status: 5 });
    expect(await leader!.ask("GET", "n")).toBeNull();
  },
);

scenario("vlot cli has a prompt on a terminal, where Ctrl-C ends a command that waits", async (place) => {
  const [address] = (await shared.lend(place)).addresses;
  let screen = "";
  const data = (_: Bun.Terminal, bytes: Uint8Array): void => void (screen += Buffer.from(bytes).toString());
  const child = place.adopt(
    Bun.spawn([vlotExecutable(), "cli", address!], { terminal: { cols: 200, rows: 24, data } }),
  );
  const type = async (keys: string, awaited: string): Promise<void> => {
    child.terminal!.write(keys);
    await until(awaited, () => screen.includes(awaited));
    screen = "";
  };
  await type("", `${address}> `);
  await type("SELECT 1\r", `${address}[1]> `);
  await type("SET k é\r", "OK");
  await type("SUBSCRIBE c\r", '1) "subscribe"');
  await type("\x03", `${address}[1]> `);
  await type("GET k\r", '"\\xc3\\xa9"');
  await type('"\\x1b[31m"\r', "unknown command '\\x1b[31m'");
  await type("MULTI\r", `${address}[1](TX)> `);
  child.terminal!.write("\x04");
  expect(await child.exited).toBe(0);
});

long(scenario)("vlot cli finds the leader from nodes that do not say MOVED", async (place) => {
  const site = await WitnessSite.form(place, { flags: ["--standalone", "yes"] });
  expect(await cli(place, site.witness.address, "INCR", "n").finish()).toMatchObject({ output: "1\n" });
  const { addresses } = await Cluster.form(place, 2, {
    flags: ["--cluster-enabled", "no"],
    password: "secret",
  });
  const client = cli(place, addresses[1]!, "--password", "secret", "INCR", "n");
  expect(await client.finish()).toMatchObject({ output: "1\n" });
});
