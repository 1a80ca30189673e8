import { describe, expect, test } from "bun:test";
import { asBytes } from "../../src/base/byte-range.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Definitions } from "../../src/keyspace/definitions.ts";
import { Users } from "../../src/engine/permissions/users.ts";
import { ProxyTarget } from "../../src/forwarding/proxy-target.ts";
import type { Request } from "../../src/engine/requests/request.ts";
import type { ProxySession } from "../../src/peer/incoming-link.ts";
import type { ProxyRequestItem, ProxyResponse } from "../../src/peer/proxy-codec.ts";
import { commands } from "../node/recording-requester.ts";

/** A leader that notes what it is asked to do, and answers when told to. */
class Target {
  standing: "serve" | "wait" | "refuse" = "serve";
  nowMs = 0;
  term = 5;
  /** Whether a write has to wait for older reads. */
  takesWrites = true;
  /** A command that the cluster's feature level does not have yet. */
  tooNew = "";
  /** A key whose slot is on its way to another shard. */
  departing = "";
  /** A key whose slot is another shard's. */
  foreign = "";
  /** Whose clients' commands come. */
  session: ProxySession = {
    ...{ from: 3, open: true, isOfOtherShard: false },
    sender: {
      wake: () => undefined,
      response: (response) => this.responses.push(textOf(response)) > 0,
      drop: () => undefined,
      isFullFor: () => false,
    },
  };
  readonly definitions = new Definitions();
  readonly users = new Users(this.definitions, commands);
  readonly submitted: Request[] = [];
  readonly responses: string[] = [];
  readonly executed: string[] = [];
  readonly proxy = new ProxyTarget({
    commands,
    standing: () => this.standing,
    waitRefusal: () => "CLUSTERDOWN No raft leader",
    term: () => this.term,
    monotonicMs: () => this.nowMs,
    executed: (from, request) => this.executed.push(`${from} ${request.args.join(" ")}`),
    forget: () => undefined,
    argsOfWaiter: () => [],
    keep: () => undefined,
    findOutcomes: (_, __, done) => done([]),
    unblock: (_requester, _how, done) => done(false),
    submitRead: (request) => {
      request.requester.open.put(request, "reads");
      this.submitted.push(request);
    },
    users: () => this.users,
    holds: ({ args }) => args[1] === this.departing,
    isMisrouted: () => false,
    redirection: ({ args }) => (args[1] === this.foreign ? "MOVED 7 127.0.0.1:7000" : null),
    writeRefusal: ({ command: { name } }) => (name === this.tooNew ? `ERR ${name} is too new` : null),
    submitWrite: (request) => {
      if (!this.takesWrites) return false;
      request.requester.open.put(request, "batch");
      this.submitted.push(request);
      return true;
    },
  });

  take(...lines: readonly string[]): void {
    for (const [at, line] of lines.entries())
      this.#receive({ ...requestOf(line), requestId: this.#nextId + at });
    this.#nextId += lines.length;
  }

  takeFor(term: number, line: string): void {
    this.#receive({ ...requestOf(line), term, requestId: this.#nextId++ });
  }

  takeIn(dbIndex: number, line: string): void {
    this.#receive({ ...requestOf(line), dbIndex, requestId: this.#nextId++ });
  }

  #nextId = 1;

  #receive(item: ProxyRequestItem): void {
    this.proxy.receive(this.session, [item]);
  }

  closeClient(): void {
    this.#receive({ kind: "clientClosed", clientId: 1 });
  }

  /** Answers the oldest request under way. */
  answer(text: string): void {
    const request = this.#takeOldest();
    request.requester.reply.simple(text);
    request.requester.answered(request);
  }

  takeBack(): void {
    const request = this.#takeOldest();
    request.requester.takeBack(request);
  }

  #takeOldest(): Request {
    const request = this.submitted.shift();
    if (request === undefined) throw new Error("nothing is under way");
    request.requester.open.remove(request);
    return request;
  }
}

function requestOf(line: string) {
  return {
    kind: "request",
    term: 0,
    clientId: 1,
    dbIndex: 0,
    protocol: 2,
    noTouch: false,
    user: "default",
    args: line.split(" "),
  } as const;
}

function textOf(response: ProxyResponse): string {
  if (response.kind !== "reply") return `${response.requestId} ${response.kind}`;
  return `${response.requestId} ${Buffer.from(asBytes(response.bytes)).toString("latin1").trim()}`;
}

describe("ProxyTarget", () => {
  test("hands a client's commands on and sends each answer under its request's number", () => {
    const target = new Target();
    target.take("SET a 1", "GET a");
    expect(target.submitted.map(({ args }) => args[0])).toEqual(["SET", "GET"]);
    target.answer("OK");
    target.answer("1");
    expect(target.responses).toEqual(["1 +OK", "2 +1"]);
    expect(target.executed).toEqual(["3 SET a 1", "3 GET a"]);
  });

  test("notes where writes for a term come from, and sends back those for another term", () => {
    const target = new Target();
    target.takeFor(5, "SET a 1");
    target.takeFor(5, "GET a");
    expect(target.submitted.map(({ origin }) => origin)).toEqual([{ node: 3, requestId: 1 }, null]);
    target.answer("OK");
    target.answer("1");
    target.takeFor(4, "SET a 2");
    expect(target.responses).toEqual(["1 +OK", "2 +1", "3 notExecuted"]);
  });

  test("tells what waits", () => {
    const target = new Target();
    target.takeFor(5, "XREAD BLOCK 0 STREAMS s $");
    for (const request of target.submitted) request.requester.waits?.(request, -7);
    expect(target.responses).toEqual(["1 waits"]);
  });

  test("refuses a write that not every node would understand, in its place", () => {
    const target = new Target();
    target.tooNew = "append";
    target.take("SET a 1", "APPEND a 2", "GET a");
    expect(target.submitted.map(({ args }) => args[0])).toEqual(["SET"]);
    target.answer("OK");
    target.answer("1");
    expect(target.responses).toEqual(["1 +OK", "2 -ERR append is too new", "3 +1"]);
  });

  test("refuses what a user may not do here, whatever the follower thought of it", () => {
    const target = new Target();
    const user = target.users.draft("default");
    user.applyAll(["-set"], commands);
    target.definitions.set("user", "default", user.keptText);
    target.take("SET a 1");
    expect(target.submitted).toEqual([]);
    expect(target.responses).toEqual(["1 -NOPERM User default has no permissions to run the 'set' command"]);
  });

  test("sends everything back while it cannot serve, and goes on doing so for that client", () => {
    const target = new Target();
    target.standing = "refuse";
    target.take("SET a 1");
    target.standing = "serve";
    target.take("SET a 2");
    expect(target.responses).toEqual(["1 notExecuted", "2 notExecuted"]);
    expect(target.submitted).toEqual([]);
  });

  test("sends back what was not executed, then all that follows it, behind the answers to what went before", () => {
    const target = new Target();
    target.take("SET a 1", "SET a 2");
    const [first] = target.submitted.splice(0, 1) as [Request];
    target.takeBack();
    target.take("SET a 3");
    expect(target.responses).toEqual(["2 notExecuted"]);
    target.submitted.push(first);
    target.answer("OK");
    expect(target.responses).toEqual(["2 notExecuted", "1 +OK", "3 notExecuted"]);
  });

  test("keeps what must wait for older reads, and hands it on when they are answered", () => {
    const target = new Target();
    target.takesWrites = false;
    target.take("GET a", "SET a 1", "GET a");
    expect(target.submitted.length).toBe(1);
    target.takesWrites = true;
    target.answer("0");
    expect(target.submitted.map(({ args }) => args[0])).toEqual(["SET", "GET"]);
  });

  test("sends back what waits when it ceases to serve", () => {
    const target = new Target();
    target.takesWrites = false;
    target.take("SET a 1");
    target.standing = "refuse";
    target.proxy.standingChanged();
    expect(target.responses).toEqual(["1 notExecuted"]);
  });

  test("sends back what is for another shard, and all behind it", () => {
    const target = new Target();
    target.foreign = "b";
    target.take("SET a 1", "GET b", "SET a 2");
    expect(target.responses).toEqual([]);
    target.answer("OK");
    expect(target.responses).toEqual(["1 +OK", "2 notExecuted", "3 notExecuted"]);
  });

  test("tells a node of another shard where that is", () => {
    const target = new Target();
    target.session = { ...target.session, isOfOtherShard: true };
    target.foreign = "b";
    target.take("SET a 1", "GET b", "GET b");
    target.answer("OK");
    expect(target.responses).toEqual(["1 +OK", "2 -MOVED 7 127.0.0.1:7000", "3 notExecuted"]);
  });

  test("holds what comes while this node leads but cannot serve, and hands it on when it can", () => {
    const target = new Target();
    target.standing = "wait";
    target.take("SET a 1", "GET a");
    expect([target.submitted.length, target.responses]).toEqual([0, []]);
    target.standing = "serve";
    target.proxy.standingChanged();
    expect(target.submitted.map(({ args }) => args[0])).toEqual(["SET", "GET"]);
  });

  test("holds what is for a slot on its way to another shard, with all behind it, but not for ever", () => {
    const target = new Target();
    target.departing = "a";
    target.take("SET b 1", "SET a 1", "GET b");
    expect(target.submitted.map(({ args }) => args.join(" "))).toEqual(["SET b 1"]);
    target.departing = "";
    target.proxy.standingChanged();
    expect(target.submitted.length).toBe(3);
    for (let open = 3; open > 0; open--) target.answer("OK");
    target.departing = "a";
    target.take("GET a");
    target.nowMs += 1000;
    target.proxy.checkHeld(1000);
    expect(target.responses.at(-1)).toBe("4 -CLUSTERDOWN No raft leader");
  });

  test("sends back what it holds when this node ceases to lead", () => {
    const target = new Target();
    target.standing = "wait";
    target.take("SET a 1", "GET a");
    target.standing = "refuse";
    target.proxy.checkHeld(1000);
    expect(target.responses).toEqual(["1 notExecuted", "2 notExecuted"]);
  });

  test("answers what it has held too long, behind the answers to what went before", () => {
    const target = new Target();
    target.take("SET a 1");
    target.standing = "wait";
    target.take("SET a 2", "GET a");
    target.nowMs = 999;
    target.proxy.checkHeld(1000);
    target.nowMs = 1000;
    target.proxy.checkHeld(1000);
    expect(target.responses).toEqual([]);
    target.answer("OK");
    target.nowMs = 1999;
    target.proxy.checkHeld(1000);
    const refused = "-CLUSTERDOWN No raft leader";
    expect(target.responses).toEqual(["1 +OK", `2 ${refused}`, `3 ${refused}`]);
    target.standing = "serve";
    target.take("SET a 3");
    expect(target.submitted.length).toBe(1);
  });

  test("begins anew for a client that got a new number", () => {
    const target = new Target();
    target.standing = "refuse";
    target.take("SET a 1");
    target.closeClient();
    target.standing = "serve";
    target.take("SET a 1");
    expect(target.responses).toEqual(["1 notExecuted"]);
    expect(target.submitted.length).toBe(1);
  });

  test("answers a command that it does not know as an unknown one, in its place", () => {
    const target = new Target();
    target.take("SET a 1", "NOSUCH x", "PING x");
    expect(target.responses).toEqual([]);
    target.answer("OK");
    expect(target.responses).toEqual([
      "1 +OK",
      "2 -ERR unknown command 'NOSUCH', with args beginning with: 'x'",
      "3 -ERR unknown command 'PING', with args beginning with: 'x'",
    ]);
  });

  test("lets no database into the log that does not exist", () => {
    const target = new Target();
    target.take("SET a 1");
    target.takeIn(databaseCount, "SET a 2");
    target.takeIn(databaseCount - 1, "SET a 3");
    target.answer("OK");
    expect(target.responses).toEqual(["1 +OK", "2 -ERR DB index is out of range"]);
    expect(target.submitted.map(({ dbIndex }) => dbIndex)).toEqual([databaseCount - 1]);
  });

  test("answers nobody whose link is gone or who is closed", () => {
    const target = new Target();
    target.take("SET a 1", "GET a");
    target.proxy.sessionClosed(target.session);
    target.answer("OK");
    target.takeBack();
    expect(target.responses).toEqual([]);
  });
});
