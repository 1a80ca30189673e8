// What the console's page may ask for, over HTTP, and who gets it.

import { afterEach, expect, test } from "bun:test";
import type { ConsoleView, LargestKeys } from "../../../src/web/console/console-view.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { ServingConsole } from "./serving-console.ts";
import { typedText } from "../../../src/web/console/node-calls.ts";

let current = new ServingConsole();
const restart = (options?: ConstructorParameters<typeof ServingConsole>[0]): ServingConsole => {
  current.close();
  current = new ServingConsole(options);
  return current;
};

afterEach(() => current.close());

async function lookAs(token: string): Promise<ConsoleView> {
  return (await current.post("look", token)).json() as Promise<ConsoleView>;
}

test("while nobody needs a password whoever asks is let in, with a token", async () => {
  const page = restart();
  expect((await page.post("look")).status).toBe(401);
  const { token } = await page.logIn();
  const view = await lookAs(token);
  expect(view).toMatchObject({ user: "default", isOpenToAll: true, here: `127.0.0.1:${page.serving.port}` });
  expect(view.nodes[0]).toMatchObject({ address: view.here, problem: null });
  expect(Object.values(view.may)).not.toContain(false);
  await page.post("logout", token);
  expect((await page.post("look", token)).status).toBe(401);
  // It is a client of the server only while it asks.
  expect(page.serving.server.clientCount).toBe(0);
});

test("a user sees and does what ACL allows, until it is gone", async () => {
  const page = restart({ config: ["requirepass", "secret"] });
  expect(await page.logIn()).toEqual({ token: "", problem: "" });
  const admin = await page.serving.connect();
  await admin.ask("AUTH", "secret");
  await admin.ask(
    "ACL",
    "SETUSER",
    typedText("Zoë"),
    "on",
    typedText(">pässword"),
    "+info",
    "+raft.transfer_leader",
  );
  const { token } = await page.logIn("Zoë", "pässword");
  const view = await lookAs(token);
  expect(view.user).toBe("Zoë");
  const activity = await (await page.post("activity", token)).json();
  expect(activity).toMatchObject({ slowCommands: null, keys: null, clients: null });
  expect(view.may).toEqual({
    ...{ look: true, handOver: true, addNodes: false, removeNodes: false, backup: false, seeKeys: false },
  });
  for (const action of ["remove", "add", "replace", "constructor"]) {
    const outcome = await (await page.post("act", token, { action, id: 7, address: "127.0.0.1:1" })).json();
    expect(outcome).toEqual({ problem: "This user does not have permission for this action.", path: "" });
  }
  expect(page.serving.cluster.asked).toEqual([]);
  await admin.ask("ACL", "DELUSER", typedText("Zoë"));
  expect((await page.post("look", token)).status).toBe(401);
});

test("a wrong login is noted with its address as Redis notes it, and the next one has to wait", async () => {
  const page = restart({ config: ["requirepass", "secret"] });
  expect((await page.logIn("default", "wrong")).problem).toContain("wrong");
  const [denial] = page.serving.server.access.denials.entries;
  expect(denial).toMatchObject({ kind: "auth", object: "AUTH", user: "default" });
  expect(denial?.client).toContain("addr=127.0.0.1:");
  expect(await page.logIn("default", "secret")).toMatchObject({
    token: "",
    problem: expect.stringContaining("Wait"),
  });
  expect(page.serving.server.access.denials.entries).toHaveLength(1);
});

test("where clients need a certificate, nobody comes in without a password", async () => {
  const page = restart();
  page.needsCertificate = true;
  expect((await page.logIn()).token).toBe("");
  expect((await page.logIn("default", "")).token).toBe("");
});

test("only pages of this port may ask, and only with JSON", async () => {
  const page = restart();
  const { token } = await page.logIn();
  const statusWith = async (headers: object): Promise<number> =>
    (await page.post("look", token, {}, headers)).status;
  expect(await statusWith({ origin: `http://${page.address}`, "sec-fetch-site": "same-origin" })).toBe(200);
  expect(await statusWith({ origin: "http://evil.example" })).toBe(403);
  expect(await statusWith({ origin: "null" })).toBe(403);
  expect(await statusWith({ origin: `http://127.0.0.1:${page.web.port + 1}` })).toBe(403);
  expect(await statusWith({ "sec-fetch-site": "cross-site" })).toBe(403);
  expect(await statusWith({ "content-type": "text/plain" })).toBe(415);
  expect(await statusWith({ "content-type": "application/x-www-form-urlencoded" })).toBe(415);
});

test("a name that others can have lead here does only with a password", async () => {
  const config = ["protected-mode", "no"];
  const foreign = { host: "evil.example:9121", origin: "http://evil.example:9121" };
  expect((await restart({ config }).post("login", "", {}, foreign)).status).toBe(403);
  const named = { host: `node1.example:${current.web.port}` };
  expect((await current.post("login", "", {}, named)).status).toBe(403);
  current.serving.cluster.members = [{ ...current.serving.cluster.members[0]!, host: "node1.example" }];
  expect((await current.post("login", "", {}, named)).status).toBe(200);
  const locked = restart({ config: [...config, "requirepass", "secret"] });
  expect(await (await locked.post("login", "", {}, foreign)).json()).toEqual({ token: "", problem: "" });
});

test("what is no small JSON object changes nothing", async () => {
  const page = restart();
  const { token } = await page.logIn();
  for (const body of ["", "[]", "null", "7", '{"action":', '{"action":"remove"}x'])
    expect((await page.post("act", token, body)).status).toBe(400);
  expect((await page.post("act", token, { action: "x".repeat(5000) })).status).toBe(413);
  for (const id of [0, -1, 1.5, "7", null, {}, [7]])
    expect(await (await page.post("act", token, { action: "remove", id })).json()).toMatchObject({
      problem: expect.any(String),
    });
  expect(page.serving.cluster.asked).toEqual([]);
});

test("the largest keys are those that the user may read, as text", async () => {
  const page = restart();
  const keyspace = new Keyspace(16);
  page.serving.cluster.keyspace = keyspace;
  keyspace.db(0).set("a:<b>large</b>", "x".repeat(5000));
  keyspace.db(3).set("b:small", "x");
  const keysOf = async (user?: string): Promise<LargestKeys> => {
    const { token } = await page.logIn(user, user === undefined ? undefined : "");
    for (;;) {
      const found = (await (await page.post("keys", token)).json()) as LargestKeys;
      if (found.seen === 1) return found;
    }
  };
  const { keys } = await keysOf();
  expect(keys.map(({ key, database, type }) => [key, database, type])).toEqual([
    ["a:<b>large</b>", 0, "string"],
    ["b:small", 3, "string"],
  ]);
  await page.command("ACL", "SETUSER", "ann", "on", "nopass", "~b:*", "+scan", "+memory");
  expect((await keysOf("ann")).keys.map(({ key }) => key)).toEqual(["b:small"]);
  await page.command("ACL", "SETUSER", "bob", "on", "nopass", "~*", "db=3", "+scan", "+memory");
  expect((await keysOf("bob")).keys.map(({ key }) => key)).toEqual(["b:small"]);
});
