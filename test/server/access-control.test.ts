// What users may do at a server: logging in, being refused, and what happens to connections when users change.

import { afterEach, describe, expect, test } from "bun:test";
import type { Logger } from "../../src/base/logger.ts";
import { Serving, type ServingOptions } from "./serving.ts";
import { plain, type TestClient } from "./test-client.ts";
import { silentLogger } from "../support/silent-logger.ts";

let serving: Serving | null = null;
/** What the server has warned of. */
const warnings: string[] = [];

afterEach(() => {
  serving?.close();
  serving = null;
});

/** A connection that may do everything, to a server with these settings. */
async function serve(...config: string[]): Promise<TestClient> {
  warnings.length = 0;
  const logger: Logger = { ...silentLogger, warning: (text) => warnings.push(text) };
  const options: ServingOptions = { config, logger };
  serving = new Serving(options);
  return serving.connect();
}

/** Another connection to the same server. */
async function connect(): Promise<TestClient> {
  if (serving === null) throw new Error("no server yet");
  return serving.connect();
}

/** What the server answers to a line of words. */
async function ask(client: TestClient, line: string): Promise<unknown> {
  return plain(await client.ask(...line.split(" ")));
}

async function untilClosed(client: TestClient): Promise<void> {
  while (!client.isClosed) await Bun.sleep(1);
}

const wrongPass = "-WRONGPASS invalid username-password pair or user is disabled.";
const noAuth = "-NOAUTH Authentication required.";

describe("a user", () => {
  test("is told what is not permitted as Redis 7.2 tells it", async () => {
    const admin = await serve();
    expect(await ask(admin, "ACL SETUSER ann on >pw ~a* %R~b* +get +set +sort +client|id")).toBe("OK");
    const ann = await connect();
    expect(await ask(ann, "AUTH ann wrong")).toBe(wrongPass);
    expect(await ask(ann, "AUTH ann pw")).toBe("OK");
    expect(await ask(ann, "SET a1 v")).toBe("OK");
    expect(await ask(ann, "GET b1")).toBeNull();
    expect(await ask(ann, "SET b1 v")).toBe("-NOPERM No permissions to access a key");
    expect(await ask(ann, "SET b1 v GET")).toBe("-NOPERM No permissions to access a key");
    expect(await ask(ann, "DEL a1")).toBe("-NOPERM User ann has no permissions to run the 'del' command");
    expect(await ask(ann, "CLIENT LIST")).toBe(
      "-NOPERM User ann has no permissions to run the 'client|list' command",
    );
    expect(await ask(ann, "SORT a2 BY w_*")).toBe(
      "-ERR BY option of SORT denied due to insufficient ACL permissions.",
    );
    expect(await ask(ann, "SORT a2 LIMIT 0 1 GET x")).toBe(
      "-ERR GET option of SORT denied due to insufficient ACL permissions.",
    );
    expect(await ask(ann, "SORT a2 BY nothing")).toEqual([]);
    expect(await ask(ann, "ACL WHOAMI")).toBe(
      "-NOPERM User ann has no permissions to run the 'acl|whoami' command",
    );
    expect(await ask(ann, "RAFT.NODE REMOVE 1")).toBe(
      "-NOPERM User ann has no permissions to run the 'raft.node' command",
    );
    expect(await ask(ann, "RESET")).toBe("RESET");
    expect(await ask(ann, "ACL WHOAMI")).toBe("default");
  });

  test("logs in with HELLO, and is shown as the connection's", async () => {
    const admin = await serve();
    await ask(admin, "ACL SETUSER ann on nopass allkeys +@all");
    const ann = await connect();
    expect(await ask(ann, "HELLO 3 AUTH ann whatever")).toMatchObject({ proto: 3 });
    expect(await ask(ann, "ACL WHOAMI")).toBe("ann");
    expect(await ask(ann, "CLIENT INFO")).toContain(" user=ann ");
    expect(await ask(admin, "CLIENT KILL USER bob")).toBe("-ERR No such user 'bob'");
    expect(await ask(admin, "CLIENT KILL USER ann")).toBe(1);
    await untilClosed(ann);
  });

  test("has new permissions at once, stays logged in when it is disabled, and has no connections once it is deleted", async () => {
    const admin = await serve();
    await ask(admin, "ACL SETUSER ann on nopass ~* +get");
    await ask(admin, "ACL SETUSER bob on nopass ~* +@all");
    const [ann, bob, guest] = [await connect(), await connect(), await connect()];
    await ask(ann, "AUTH ann x");
    await ask(bob, "AUTH bob x");
    expect(await ask(ann, "SET k v")).toStartWith("-NOPERM");
    await ask(admin, "ACL SETUSER ann +set");
    expect(await ask(ann, "SET k v")).toBe("OK");
    await ask(admin, "ACL SETUSER ann off");
    expect(await ask(ann, "SET k v")).toBe("OK");
    expect(await ask(guest, "AUTH ann x")).toBe(wrongPass);
    await ask(admin, "ACL SETUSER ann reset");
    expect(await ask(ann, "GET k")).toBe("-NOPERM User ann has no permissions to run the 'get' command");
    // Who deletes himself still gets the answer.
    expect(await ask(bob, "ACL DELUSER bob nobody")).toBe(1);
    await untilClosed(bob);
    expect(await ask(guest, "PING")).toBe("PONG");
    expect(await ask(admin, "ACL USERS")).toEqual(["ann", "default"]);
  });

  test.each([
    ["off", true],
    ["-subscribe", true],
    ["resetchannels &a (&b)", true],
    ["resetchannels &a", false],
    ["reset", false],
  ])("keeps its subscriber after the rules %s: %p", async (rules, isKept) => {
    const admin = await serve();
    await ask(admin, "ACL SETUSER ann on nopass &* +@all");
    const ann = await connect();
    for (const line of ["AUTH ann x", "SUBSCRIBE a", "SUBSCRIBE b"]) await ask(ann, line);
    expect(await ask(admin, `ACL SETUSER ann ${rules}`)).toBe("OK");
    expect(String(await ask(admin, "CLIENT LIST")).includes("user=ann")).toBe(isKept);
  });
});

describe("the user default", () => {
  test("has the password of requirepass until ACL SETUSER says otherwise", async () => {
    const admin = await serve("requirepass", "p");
    expect(await ask(admin, "ACL SETUSER default on")).toBe(noAuth);
    await ask(admin, "AUTH p");
    // Rules about something else leave the password in force.
    expect(await ask(admin, "ACL SETUSER default -flushall")).toBe("OK");
    const young = await connect();
    expect(await ask(young, "GET k")).toBe(noAuth);
    expect(await ask(young, "AUTH p")).toBe("OK");
    expect(await ask(young, "FLUSHALL")).toBe(
      "-NOPERM User default has no permissions to run the 'flushall' command",
    );
    // One more password stands beside it, as in Redis.
    await ask(admin, "ACL SETUSER default >q");
    expect(await ask(young, "AUTH q")).toBe("OK");
    expect(await ask(young, "AUTH p")).toBe("OK");
    await ask(admin, "ACL SETUSER default resetpass >q");
    expect(await ask(young, "AUTH q")).toBe("OK");
    expect(await ask(young, "AUTH p")).toBe(wrongPass);
    await ask(admin, "ACL SETUSER default nopass");
    expect(await ask(await connect(), "GET k")).toBeNull();
  });

  test("lets nobody in who does not log in as another, once it is disabled", async () => {
    const admin = await serve();
    expect(await ask(admin, "ACL SETUSER default off")).toBe("OK");
    expect(await ask(admin, "ACL SETUSER root on >p ~* &* +@all")).toBe("OK");
    const young = await connect();
    expect(await ask(young, "PING")).toBe(noAuth);
    expect(await ask(young, "AUTH default x")).toBe(wrongPass);
    expect(await ask(young, "AUTH root p")).toBe("OK");
    expect(await ask(young, "ACL DELUSER default")).toBe("-ERR The 'default' user cannot be removed");
  });
});

describe("whoever knows cluster-user and cluster-password", () => {
  test("may do what nodes ask of each other whatever the users are, and define users unless he is one", async () => {
    const admin = await serve("cluster-user", "link", "cluster-password", "c", "requirepass", "p");
    const node = await connect();
    expect(await ask(node, "RAFT.BOOTSTRAP STATE")).toBe(noAuth);
    expect(await ask(node, "AUTH link p")).toBe(wrongPass);
    expect(await ask(node, "AUTH default c")).toBe(wrongPass);
    expect(await ask(node, "AUTH link c")).toBe("OK");
    expect(await ask(node, "RAFT.BOOTSTRAP STATE")).toBeArray();
    expect(await ask(node, "GET k")).toBe("-NOPERM User link has no permissions to run the 'get' command");
    expect(await ask(node, "CONFIG GET requirepass")).toStartWith("-NOPERM");
    // A user of that name with another password changes nothing for nodes, and they get none of its rights.
    expect(await ask(node, "ACL SETUSER link on >other ~* +get")).toBe("OK");
    expect(await ask(node, "ACL SETUSER link +@all")).toStartWith("-NOPERM");
    await ask(admin, "AUTH p");
    expect(await ask(node, "RAFT.BOOTSTRAP STATE")).toBeArray();
    expect(await ask(node, "GET k")).toStartWith("-NOPERM");
    // With the same password it has the rights of both.
    await ask(admin, "ACL SETUSER link >c");
    expect(await ask(node, "AUTH link c")).toBe("OK");
    expect(await ask(node, "RAFT.BOOTSTRAP STATE")).toBeArray();
    expect(await ask(node, "GET k")).toBeNull();
  });
});

test("a warning says when other nodes cannot log in any more", async () => {
  const admin = await serve();
  const isWarned = async (line: string): Promise<boolean> => {
    warnings.length = 0;
    expect(await ask(admin, line)).toBe("OK");
    return warnings.some((text) => text.startsWith("Other nodes can no longer connect to this node"));
  };
  expect(await isWarned("CONFIG SET requirepass pw")).toBe(true);
  expect(await isWarned("CONFIG SET cluster-password pw")).toBe(false);
  expect(await isWarned("ACL SETUSER default -raft.peer")).toBe(false);
  expect(await isWarned("CONFIG SET requirepass other")).toBe(false);
  expect(await isWarned("RAFT.CONFIG SET cluster-password ")).toBe(true);
});

describe("ACL LOG", () => {
  test("tells what was refused, newest first, and counts what is refused again", async () => {
    const admin = await serve("acllog-max-len", "3");
    await ask(admin, "ACL SETUSER ann on >pw ~a +get");
    const ann = await connect();
    await ask(ann, "AUTH ann wrong");
    await ask(ann, "AUTH ann pw");
    for (const line of ["SET a v", "GET b", "SET a v", "SET b w"]) await ask(ann, line);
    const entries = (await ask(admin, "ACL LOG")) as unknown[][];
    expect(entries.map((entry) => entry.slice(0, 10))).toEqual([
      ["count", 3, "reason", "command", "context", "toplevel", "object", "set", "username", "ann"],
      ["count", 1, "reason", "key", "context", "toplevel", "object", "b", "username", "ann"],
      ["count", 1, "reason", "auth", "context", "toplevel", "object", "AUTH", "username", "ann"],
    ]);
    expect(entries[0]?.filter((_, at) => at % 2 === 0).slice(5)).toEqual([
      ...["age-seconds", "client-info", "entry-id", "timestamp-created", "timestamp-last-updated"],
    ]);
    expect(entries[0]?.[13]).toContain("user=ann");
    expect(await ask(admin, "INFO stats")).toMatch(
      /acl_access_denied_auth:1\r\nacl_access_denied_cmd:3\r\nacl_access_denied_key:1\r\nacl_access_denied_channel:0/,
    );
    await ask(ann, "DEL a");
    expect(((await ask(admin, "ACL LOG")) as unknown[]).length).toBe(3);
    expect(((await ask(admin, "ACL LOG 1")) as unknown[]).length).toBe(1);
    expect(await ask(admin, "ACL LOG RESET")).toBe("OK");
    expect(await ask(admin, "ACL LOG")).toEqual([]);
  });
});

test("ACL LOG keeps the beginning of long names", async () => {
  const admin = await serve();
  await ask(admin, "ACL SETUSER ann on nopass +get");
  const ann = await connect();
  await ask(ann, "AUTH ann pw");
  for (let time = 0; time < 2; time++) await ask(ann, `GET ${"k".repeat(5000)}`);
  const [entry] = (await ask(admin, "ACL LOG")) as unknown[][];
  expect(entry?.slice(0, 8)).toEqual([
    ...["count", 2, "reason", "key", "context", "toplevel", "object"],
    `${"k".repeat(1024)}... (3976 more bytes)`,
  ]);
});

test("ACL GENPASS makes as many digits as asked for, other ones each time", async () => {
  const client = await serve();
  const passwords = [await ask(client, "ACL GENPASS"), await ask(client, "ACL GENPASS")];
  expect(passwords[0]).toMatch(/^[0-9a-f]{64}$/);
  expect(passwords[1]).not.toBe(passwords[0]);
  expect(await ask(client, "ACL GENPASS 5")).toMatch(/^[0-9a-f]{2}$/);
});
