import { describe, expect, test } from "bun:test";
import { outcomeWaitMs } from "../../src/forwarding/abandoned-pops.ts";
import { BlockedRequests } from "../../src/node/requests/blocked-requests.ts";
import { ProxyOrigin } from "../../src/forwarding/proxy-origin.ts";
import type { Call } from "../../src/engine/call.ts";
import type { Reply } from "../../src/resp/reply.ts";
import type { Request } from "../../src/engine/requests/request.ts";
import type { ProxyRequest, ProxyResponse } from "../../src/peer/proxy-codec.ts";
import { RecordingRequester } from "../node/recording-requester.ts";
import { rulesAt } from "../../src/base/level-rules.ts";
import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { featureLevel } from "../../src/base/version.ts";

const leader = 7;

/** A proxying follower whose links only note what is sent. */
class Origin {
  readonly sent: ProxyRequest[] = [];
  readonly #sentTo = new Map<number, number>();
  readonly closed: number[] = [];
  readonly client = new RecordingRequester();
  linkIsOpen = true;
  /** How many requests the link takes. */
  roomFor = Infinity;
  nowMs = 0;
  /** 0: not all members note in the log where writes come from. */
  term = 0;
  /** Of waiter 77. */
  restOfTime = "5";
  /** The client's connection has ended, and nobody has said so yet. */
  hasGone = false;
  /** Answers whose clients have gone. */
  readonly unheard: string[] = [];
  readonly #unheardAnswers = {
    isUnheard: () => this.hasGone,
    add: ({ args }: Request, encoded: Uint8Array) =>
      void this.unheard.push(`${args.join(" ")}: ${Buffer.from(encoded).toString("latin1").trim()}`),
  };
  readonly blocked = new BlockedRequests(
    { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs },
    this.#unheardAnswers,
  );
  readonly state = {
    appliedTerm: 0,
    /** Whether the state of this node still knows of what waits. */
    waits: false,
    isWaiting: () => this.state.waits,
    isLocked: () => false,
    argsOfWaiter: (waiterId: number) => (waiterId === 77 ? ["BLPOP", "k", this.restOfTime] : []),
    read: ({ args }: Call, reply: Reply) => {
      reply.bulk(`${args.join(" ")} here`);
      return 0;
    },
  };
  /** What is to run at the end of the turn. */
  readonly turn: (() => void)[] = [];
  readonly #options = {
    senderTo: (to) => ({
      request: (request) => {
        const isSent = this.linkIsOpen && this.roomFor-- > 0;
        if (isSent) this.sent.push({ ...request });
        this.#sentTo.set(request.requestId, to);
        return isSent;
      },
      clientClosed: (clientId) => void this.closed.push(clientId),
      pause: () => undefined,
      progressMs: -Infinity,
      rules: rulesAt(featureLevel),
    }),
    levelOf: () => featureLevel,
    memory: unlimitedMemory,
    node: 3,
    firstId: 1000,
    term: () => this.term,
    state: this.state,
    clock: {
      monotonicMs: () => this.nowMs,
      wallMs: () => this.nowMs,
      endOfTurn: (run) => void this.turn.push(run),
    },
    waiting: this.blocked,
    unheard: this.#unheardAnswers,
  };
  readonly proxy: ProxyOrigin;

  /** With `reads`, it is a gateway. */
  constructor(reads?) {
    this.proxy = new ProxyOrigin({ ...this.#options, reads });
  }

  get openCount(): number {
    return this.proxy.openCountOf(this.client);
  }

  submit(line: string, to: number = leader): boolean {
    return this.proxy.submit(this.client.request(line), to);
  }

  /** The answer to the `number`th request sent, counted from 0. */
  reply(number: number, text: string): void {
    this.#respond({ kind: "reply", requestId: this.#idOf(number), bytes: Buffer.from(`${text}\r\n`) });
  }

  notExecuted(number: number): void {
    this.#respond({ kind: "notExecuted", requestId: this.#idOf(number) });
  }

  unknownOutcome(number: number): void {
    this.#respond({ kind: "unknownOutcome", requestId: this.#idOf(number) });
  }

  #idOf(number: number): number {
    return this.sent[number]?.requestId ?? -1;
  }

  #respond(response: ProxyResponse): void {
    this.proxy.responses.receive(this.#sentTo.get(response.requestId) ?? leader, [response]);
  }
}

const unknown = "-TIMEOUT no reply from leader";

function originWith(...lines: readonly string[]): Origin {
  const origin = new Origin();
  for (const line of lines) expect(origin.submit(line)).toBe(true);
  return origin;
}

describe("ProxyOrigin", () => {
  test("passes on a client's requests under one number, and the answers in their order", () => {
    const origin = originWith("SET a 1", "GET a");
    expect(origin.sent.map(({ clientId, args }) => [clientId, args.join(" ")])).toEqual([
      [1, "SET a 1"],
      [1, "GET a"],
    ]);
    expect(origin.openCount).toBe(2);
    origin.reply(0, "+OK");
    origin.reply(1, "$1\r\n1");
    expect(origin.client.events).toEqual(["SET a 1: +OK", "GET a: $1 1"]);
    expect([origin.openCount, origin.proxy.outstandingCount]).toEqual([0, 0]);
  });

  test("hands no gathered read back while a later command of its client is dispatched", () => {
    const origin = new Origin({ confirm: () => null, positionOf: () => ({ term: 1, index: 1 }) });
    expect(origin.submit("GET n")).toBe(true);
    origin.linkIsOpen = false;
    expect([origin.submit("INCR n"), origin.client.events]).toEqual([false, []]);
    origin.linkIsOpen = true;
    expect(origin.submit("INCR n")).toBe(false);
    for (const run of origin.turn.splice(0)) run();
    expect([origin.client.events, origin.sent]).toEqual([["GET n taken back"], []]);
  });

  test("takes a request back to its client when the link refuses it", () => {
    const origin = new Origin();
    origin.linkIsOpen = false;
    expect(origin.submit("GET a")).toBe(false);
    expect([origin.openCount, origin.proxy.failedRequests]).toEqual([0, 1]);
  });

  test("hands back what came back only when all of it is here, in its order", () => {
    const origin = originWith("SET a 1", "SET a 2", "SET a 3");
    origin.reply(0, "+OK");
    origin.notExecuted(1);
    expect(origin.client.events).toEqual(["SET a 1: +OK"]);
    expect(origin.submit("SET a 4")).toBe(false);
    origin.notExecuted(2);
    expect(origin.client.events).toEqual(["SET a 1: +OK", "SET a 2 taken back", "SET a 3 taken back"]);
    expect(origin.closed).toEqual([1]);
  });

  test("goes on under a new number after requests came back", () => {
    const origin = originWith("SET a 1");
    origin.notExecuted(0);
    expect(origin.submit("SET a 1")).toBe(true);
    expect(origin.sent.map(({ clientId }) => clientId)).toEqual([1, 2]);
  });

  test("takes several requests or none, and keeps the place of those that cannot leave", () => {
    const origin = new Origin();
    const requests = ["GET a", "GET b", "GET c"].map((line) => origin.client.request(line));
    origin.linkIsOpen = false;
    expect(origin.proxy.submitAll(requests, leader)).toBe(false);
    expect(origin.openCount).toBe(0);
    origin.linkIsOpen = true;
    origin.roomFor = 1;
    expect(origin.proxy.submitAll(requests, leader)).toBe(true);
    expect([origin.openCount, origin.sent.length]).toEqual([3, 1]);
    origin.roomFor = Infinity;
    expect(origin.submit("SET a 1")).toBe(false);
    expect(origin.client.events).toEqual([]);
    origin.reply(0, "$1\r\n1");
    expect(origin.client.events).toEqual(["GET a: $1 1", "GET b taken back", "GET c taken back"]);
    expect([origin.openCount, origin.proxy.outstandingCount]).toEqual([0, 0]);
  });

  test("waits for the answer to an older write before it hands back a younger one", () => {
    const origin = originWith("SET a 1", "GET a");
    origin.notExecuted(1);
    expect(origin.client.events).toEqual([]);
    origin.reply(0, "-TIMEOUT not committed yet");
    expect(origin.client.events).toEqual(["SET a 1: -TIMEOUT not committed yet", "GET a taken back"]);
  });

  test("sends nothing to another leader while answers of the old one are open", () => {
    const origin = originWith("SET a 1");
    expect(origin.submit("SET a 2", 8)).toBe(false);
    origin.reply(0, "+OK");
    expect(origin.submit("SET a 2", 8)).toBe(true);
  });

  test("knows no outcome of writes when the link is lost, and asks the reads behind them again", () => {
    const origin = originWith("GET a", "SET a 1", "GET a", "INCR b", "GET b");
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual([
      `GET a: ${unknown} for read`,
      `SET a 1: ${unknown}`,
      `GET a: ${unknown} for read`,
      `INCR b: ${unknown}`,
      "GET b taken back",
    ]);
    expect(origin.openCount).toBe(0);
    // A late answer goes nowhere.
    origin.reply(1, "+OK");
    expect(origin.client.events.length).toBe(5);
  });

  test("asks again for everything when only reads were on the lost link", () => {
    const origin = originWith("GET a", "GET b");
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual(["GET a taken back", "GET b taken back"]);
  });

  test("sends a read that may be large to only one more node after a lost one", () => {
    const origin = originWith();
    for (const node of [leader, 8]) {
      for (const line of ["GET a", "LRANGE l 0 -1", "GET b"]) origin.submit(line, node);
      origin.client.events.length = 0;
      origin.proxy.outcomes.linkLost(node);
      if (node === leader)
        expect(origin.client.events.filter((event) => event.endsWith("taken back"))).toHaveLength(3);
    }
    const givenUp = expect.stringContaining("-ERR Two leaders were lost");
    expect(origin.client.events).toEqual([givenUp, givenUp, "GET b taken back"]);
  });

  test("sends a read again as often as the link to a leader that stays in its term is lost", () => {
    const origin = originWith();
    for (const term of [4, 4, 4, 5]) {
      origin.term = term;
      origin.submit("LRANGE l 0 -1");
      origin.proxy.outcomes.linkLost(leader);
    }
    const givenUp = expect.stringContaining("-ERR Two leaders were lost");
    expect(origin.client.events).toEqual([...Array(3).fill("LRANGE l 0 -1 taken back"), givenUp]);
  });

  test("does not suspect a read for a link that was no longer needed, or for one that it was not sent on", () => {
    const origin = originWith();
    for (const hasFailed of [false, true, false]) {
      origin.submit("LRANGE l 0 -1");
      origin.proxy.outcomes.linkLost(leader, hasFailed);
    }
    expect(origin.client.events).toEqual(Array(3).fill("LRANGE l 0 -1 taken back"));

    const waiting = originWith();
    waiting.term = 4;
    for (const line of ["LRANGE l 0 -1", "SET a 1"]) waiting.submit(line);
    for (let count = 0; count < 2; count++) waiting.proxy.outcomes.linkLost(leader);
    waiting.state.appliedTerm = 5;
    waiting.proxy.outcomes.applied();
    expect(waiting.client.events).toEqual(["LRANGE l 0 -1 taken back", "SET a 1 taken back"]);
  });

  test("asks again for a write that the leader had sent back before the link was lost", () => {
    const origin = originWith("GET a", "SET a 1");
    origin.notExecuted(1);
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual(["GET a taken back", "SET a 1 taken back"]);
  });

  test("goes on under a new number with another leader, and tells the one before", () => {
    const origin = originWith("SET a 1");
    origin.reply(0, "+OK");
    expect(origin.submit("SET a 2", 8)).toBe(true);
    expect([origin.sent.map(({ clientId }) => clientId), origin.closed]).toEqual([[1, 2], [1]]);
  });

  test("takes an answer only from the node that was asked", () => {
    const origin = originWith("SET a 1");
    const requestId = origin.sent[0]?.requestId ?? -1;
    const forged = { kind: "reply", requestId, bytes: Buffer.from("+forged\r\n") } as const;
    origin.proxy.responses.receive(8, [forged, { kind: "notExecuted", requestId }]);
    expect(origin.client.events).toEqual([]);
    origin.reply(0, "+OK");
    expect(origin.client.events).toEqual(["SET a 1: +OK"]);
  });

  test("leaves the clients of other leaders alone when a link is lost", () => {
    const origin = originWith("SET a 1");
    origin.proxy.outcomes.linkLost(8);
    expect(origin.client.events).toEqual([]);
  });

  test("passes on that the leader knows no outcome", () => {
    const origin = originWith("SET a 1", "GET a");
    origin.unknownOutcome(0);
    origin.reply(1, "$1\r\n1");
    expect(origin.client.events).toEqual([`SET a 1: ${unknown}`, "GET a: $1 1"]);
  });

  test("gives up what takes too long, and with it the rest of that client", () => {
    const origin = originWith("SET a 1");
    const other = new RecordingRequester();
    origin.nowMs = 600;
    origin.submit("GET a");
    origin.proxy.submit(other.request("SET b 1"), leader);
    origin.nowMs = 999;
    origin.proxy.checkTimeouts(1000, 1000);
    expect(origin.client.events).toEqual([]);
    origin.nowMs = 1000;
    origin.proxy.checkTimeouts(1000, 1000);
    expect(origin.client.events).toEqual([`SET a 1: ${unknown}`, "GET a taken back"]);
    expect(other.events).toEqual([]);
  });

  test("forgets a client that has gone, and tells the leader", () => {
    const origin = originWith("SET a 1");
    origin.proxy.forget(origin.client);
    expect([origin.closed, origin.proxy.outstandingCount]).toEqual([[1], 0]);
    origin.reply(0, "+OK");
    expect(origin.client.events).toEqual([]);
  });

  test("trusts no leader that answers out of order", () => {
    const origin = originWith("SET a 1", "GET a");
    origin.reply(1, "$1\r\n1");
    expect(origin.client.events).toEqual([`SET a 1: ${unknown}`, "GET a taken back"]);
  });

  test("keeps requests apart by client", () => {
    const origin = originWith("SET a 1");
    const other = new RecordingRequester();
    const request: Request = other.request("SET b 1");
    origin.proxy.submit(request, leader);
    expect(origin.sent.map(({ clientId }) => clientId)).toEqual([1, 2]);
    origin.reply(1, "+OK");
    expect([origin.client.events, other.events]).toEqual([[], ["SET b 1: +OK"]]);
  });
});

/** As {@link originWith}, where all members note in the log where writes come from; in term 5. */
function tracingOriginWith(...lines: readonly string[]): Origin {
  const origin = new Origin();
  origin.term = origin.state.appliedTerm = 5;
  for (const line of lines) expect(origin.submit(line)).toBe(true);
  return origin;
}

/** This node applies the `number`th request sent, with that reply. */
function runsHere(origin: Origin, number: number, text: string): void {
  const requestId = origin.sent[number]?.requestId ?? -1;
  origin.proxy.outcomes.replyTo(requestId).simple(text);
  origin.proxy.outcomes.hasRun(requestId, 0);
}

function nextTerm(origin: Origin): void {
  origin.state.appliedTerm = 6;
  origin.proxy.outcomes.applied();
}

describe("ProxyOrigin with a command whose client looks at this node", () => {
  const line = "RAFT.SETTINGS SET maxmemory 1";

  test("answers when it has run here, whether the leader has answered before that or not", () => {
    const origin = tracingOriginWith(line, line);
    origin.reply(0, "+OK");
    expect(origin.client.events).toEqual([]);
    runsHere(origin, 0, "OK");
    expect(origin.client.events).toEqual([`${line}: +OK`]);
    runsHere(origin, 1, "OK");
    origin.reply(1, "+OK");
    expect(origin.client.events).toEqual([`${line}: +OK`, `${line}: +OK`]);
    expect([origin.openCount, origin.proxy.outstandingCount]).toEqual([0, 0]);
  });

  test("keeps a copy of the leader's answer, whose buffer the link uses again", () => {
    const origin = tracingOriginWith(line);
    const bytes = Buffer.from("+OK\r\n");
    origin.proxy.responses.receive(leader, [{ kind: "reply", requestId: origin.sent[0].requestId, bytes }]);
    bytes.fill(0);
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual([`${line}: +OK`]);
  });

  test("passes on an error at once, and what is known when this node is long in coming as far", () => {
    const origin = tracingOriginWith(line, line);
    origin.reply(0, "-ERR no");
    origin.reply(1, "+OK");
    expect(origin.client.events).toEqual([`${line}: -ERR no`]);
    origin.nowMs = 1000;
    origin.proxy.checkTimeouts(1000, 300);
    expect(origin.client.events).toEqual([`${line}: -ERR no`, `${line}: +OK`]);
  });
});

describe("ProxyOrigin after the death of a leader", () => {
  test("answers what the log shows to be done, and asks the rest again once the term has ended", () => {
    const origin = tracingOriginWith("INCR a", "INCR b", "INCR c");
    runsHere(origin, 0, "1");
    origin.proxy.outcomes.linkLost(leader);
    runsHere(origin, 1, "2");
    origin.proxy.outcomes.applied();
    // The last may still come.
    expect(origin.client.events).toEqual(["INCR a: +1", "INCR b: +2"]);
    expect(origin.submit("GET a", 8)).toBe(false);
    nextTerm(origin);
    expect(origin.client.events).toEqual(["INCR a: +1", "INCR b: +2", "INCR c taken back"]);
    expect([origin.openCount, origin.proxy.outstandingCount]).toEqual([0, 0]);
    expect(origin.submit("INCR c", 8)).toBe(true);
  });

  test("answers reads from the state before the write that follows them", () => {
    const origin = tracingOriginWith("GET a", "INCR a", "GET a", "GET b");
    runsHere(origin, 1, "1");
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual([
      "GET a: $10 GET a here",
      "INCR a: +1",
      "GET a taken back",
      "GET b taken back",
    ]);
  });

  test("answers a write once, from the log or from the leader, whichever comes first", () => {
    const origin = tracingOriginWith("INCR a", "INCR a");
    runsHere(origin, 0, "1");
    origin.reply(0, ":1");
    origin.reply(1, ":2");
    runsHere(origin, 1, "2");
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual(["INCR a: +1", "INCR a: :2"]);
  });

  test("leaves a script to the leader while that is there, because a report may come with its reply", () => {
    const origin = tracingOriginWith("EVAL text 0", "EVAL text 0");
    runsHere(origin, 0, "1");
    runsHere(origin, 1, "2");
    expect(origin.client.events).toEqual([]);
    origin.reply(0, ":1");
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual(["EVAL text 0: :1", "EVAL text 0: +2"]);
  });

  test("takes nothing for undone that a snapshot may have in it", () => {
    const origin = tracingOriginWith("INCR a", "GET a");
    origin.proxy.outcomes.restored();
    expect(origin.client.events).toEqual([]);
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual([`INCR a: ${unknown}`, "GET a taken back"]);
  });

  test("says that it does not know when the log has been silent for too long", () => {
    const origin = tracingOriginWith("INCR a");
    origin.proxy.outcomes.linkLost(leader);
    origin.nowMs = 300;
    origin.proxy.checkTimeouts(1000, 300);
    expect(origin.client.events).toEqual([`INCR a: ${unknown}`]);
  });

  test("asks again, for the rest of its time, what waits no more and got nothing", () => {
    const byLog = tracingOriginWith("BLPOP k 5");
    const byLeader = tracingOriginWith("BLPOP k 5");
    for (const origin of [byLog, byLeader]) {
      const requestId = origin.sent[0]?.requestId ?? -1;
      origin.proxy.outcomes.replyTo(requestId);
      origin.proxy.outcomes.hasRun(requestId, 77);
      origin.restOfTime = "2";
    }
    byLog.blocked.dropped(77, ["BLPOP", "k", "2"]);
    byLeader.notExecuted(0);
    for (const origin of [byLog, byLeader]) {
      expect(origin.client.events).toEqual(["BLPOP k 2 taken back"]);
      expect([origin.openCount, origin.blocked.count]).toEqual([0, 0]);
    }
  });

  test("adopts a command that waits for a key, though the leader did not come to say so", () => {
    const origin = tracingOriginWith("BLPOP k 5");
    const requestId = origin.sent[0]?.requestId ?? -1;
    origin.proxy.outcomes.replyTo(requestId);
    origin.proxy.outcomes.hasRun(requestId, 77);
    origin.state.waits = true;
    origin.proxy.outcomes.linkLost(leader);
    expect(origin.client.events).toEqual([]);
    origin.blocked.replyTo(77).bulk("popped");
    origin.blocked.resolved(77);
    expect(origin.client.events).toEqual(["BLPOP k 5: $6 popped"]);
  });
});

/** The entry with the request runs on this node; it waits under the number, 0 if it does not. */
function ran(origin: Origin, waiterId: number, answer = ""): void {
  const requestId = origin.sent[0]?.requestId ?? -1;
  const reply = origin.proxy.outcomes.replyTo(requestId);
  if (answer !== "") reply.bulk(answer);
  origin.proxy.outcomes.hasRun(requestId, waiterId);
}

describe("ProxyOrigin and clients that have gone", () => {
  test("sees in the log what was taken for one that waited", () => {
    const origin = tracingOriginWith("BLPOP k 5");
    ran(origin, 77);
    origin.proxy.forget(origin.client);
    // As the leader answers that does not know it yet.
    origin.reply(0, "$1\r\na");
    expect(origin.unheard).toEqual([]);
    origin.blocked.replyTo(77).bulk("a");
    origin.blocked.resolved(77);
    expect(origin.unheard).toEqual(["BLPOP k 5: $1\r\na"]);
    expect([origin.client.events, origin.blocked.count]).toEqual([[], 0]);
  });

  test("sees in the log what was taken for one whose command was on its way", () => {
    const atOnce = tracingOriginWith("BLPOP k 5");
    const later = tracingOriginWith("BLPOP k 5");
    for (const origin of [atOnce, later]) origin.proxy.forget(origin.client);
    ran(atOnce, 0, "a");
    ran(later, 77);
    later.blocked.replyTo(77).bulk("a");
    later.blocked.resolved(77);
    for (const origin of [atOnce, later]) expect(origin.unheard).toEqual(["BLPOP k 5: $1\r\na"]);
  });

  test("has nothing to give back for one that got nothing, or took nothing", () => {
    const dropped = tracingOriginWith("BLPOP k 5");
    ran(dropped, 77);
    dropped.proxy.forget(dropped.client);
    dropped.blocked.dropped(77, []);
    const writing = tracingOriginWith("INCR a");
    writing.proxy.forget(writing.client);
    ran(writing, 0, "1");
    const late = tracingOriginWith("BLPOP k 5");
    late.proxy.forget(late.client);
    late.nowMs = outcomeWaitMs + 2000;
    late.proxy.checkTimeouts(1000, 300);
    ran(late, 0, "a");
    for (const { blocked, unheard } of [dropped, writing, late])
      expect([unheard, blocked.count]).toEqual([[], 0]);
  });

  test("gives an answer back, and does not also hand it over, when an earlier answer ends the client", () => {
    const origin = tracingOriginWith("INCR a", "BLPOP k 5");
    origin.proxy.outcomes.linkLost(leader);
    origin.proxy.outcomes.wasExecuted(1000, Buffer.from(":1\r\n"));
    origin.proxy.outcomes.wasExecuted(1001, Buffer.from("$1\r\na\r\n"));
    let answers = 0;
    origin.client.answeredByLeader = () => {
      answers++;
      origin.proxy.forget(origin.client);
    };
    origin.proxy.outcomes.applied();
    expect([answers, origin.unheard]).toEqual([1, ["BLPOP k 5: $1\r\na"]]);
  });

  test("does not hand back a write that the answer of a lost leader has caused to be sent", () => {
    const origin = tracingOriginWith("INCR a");
    origin.proxy.outcomes.linkLost(leader);
    origin.proxy.outcomes.wasExecuted(1000, Buffer.from(":1\r\n"));
    let answers = 0;
    origin.client.answeredByLeader = () => {
      if (++answers === 1) expect(origin.submit("INCR b")).toBe(true);
    };
    origin.proxy.outcomes.applied();
    expect([origin.client.events, origin.openCount]).toEqual([[], 1]);
    origin.reply(1, ":1");
    expect([answers, origin.openCount]).toEqual([2, 0]);
  });

  test("does not hand an answer to one whose connection has just ended", () => {
    const origin = tracingOriginWith("BLPOP k 5");
    ran(origin, 77);
    origin.hasGone = true;
    origin.reply(0, "$1\r\na");
    expect([origin.client.events, origin.unheard]).toEqual([[], ["BLPOP k 5: $1\r\na"]]);
  });
});
