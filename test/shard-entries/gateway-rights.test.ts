import { describe, expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { keysArgs } from "../../src/commands/keys/shard-counts.ts";
import { scanArgs } from "../../src/commands/keys/shard-scan.ts";
import { searchPartArgs } from "../../src/commands/search/shard-parts.ts";
import { awaitArgs } from "../../src/commands/waiting/await.ts";
import { requeueArgs } from "../../src/commands/waiting/requeue.ts";
import { releaseArgs, reserveArgs } from "../../src/commands/waiting/reservations.ts";
import { User } from "../../src/engine/permissions/user.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { blockedGuard, pinGuard } from "../../src/engine/transactions/watch-tokens.ts";
import { definitionText } from "../../src/keyspace/feeds/feed.ts";
import {
  commitArgs,
  endingTexts,
  finishArgs,
  forgetArgs,
  prepareArgs,
  renewArgs,
  resolveArgs,
} from "../../src/shard-entries/cross-shard/messages.ts";
import { boundary } from "../../src/shard-entries/cross-shard/parts.ts";
import { readArgs, validateArgs } from "../../src/shard-entries/cross-shard/reads.ts";
import { piecesOf } from "../../src/shard-entries/cross-shard/travelling-values.ts";
import { refusalOfGatewayCall } from "../../src/shard-entries/gateway-rights.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { roundId } from "../../src/shard-state/transactions.ts";
import { harnessWith } from "../commands/harness.ts";

const commands = new CommandTable(allCommands);
const harness = harnessWith("app:a", "shared:a", "secret");
const { keyspace, nowMs } = harness;
keyspace.shard = Shard.first("own");
for (const key of ["app:hash", "shared:hash", "inbox:hash"]) {
  harness.runArgs(["HSET", key, "field", "1"]);
  harness.runArgs(["HPEXPIRE", key, "1000", "FIELDS", "1", "field"]);
}

const id = roundId(nowMs, { series: "0123456789abcdef", number: 1 });
const allSlots = { slots: [{ first: 0, last: 16_383 }], pins: null };
const everything = "~* &* +@all";
const typical = "~app:* %R~shared:* %W~inbox:* &* +@all -@admin -@dangerous";

/** The first word of the error, or "admitted". `rules` is null for the gateway itself. */
function verdictOf(rules, args, dbIndex = 0) {
  const user = rules === null ? null : new User("app");
  expect(user?.applyAll(rules.split(" "), commands) ?? null).toBeNull();
  const found = commands.lookup(args);
  expect(found.kind).toBe("command");
  return (
    refusalOfGatewayCall({ commands, keyspace, wallMs: nowMs, dbIndex }, user, found, args)?.split(" ")[0] ??
    "admitted"
  );
}

const keys = (...names) => names.map((key) => ({ dbIndex: 0, key }));
const calls = (...lines) => lines.map((line) => ({ dbIndex: 0, args: line.split(" ") }));
const inOne = (line) => [{ dbIndex: 1, args: line.split(" ") }];
const pieces = (...names) => piecesOf(keyspace, keys(...names));
const opening = {
  isWhole: false,
  keys: [],
  checked: [],
  watched: [],
  protocol: 2,
  isPipeline: false,
  calls: [],
};
const plainPrepare = {
  ...opening,
  id,
  home: "other",
  probes: [],
  sent: [],
  sentBytesMax: 100,
  overwritten: [],
};
const plainEnding = { atMs: nowMs, runsPart: true, calls: [], pieces: [], removed: [] };
const read = (...lines) => readArgs({ ...opening, calls: calls(...lines) });
const prepare = (fields, clockMs = 0) => prepareArgs(clockMs, { ...plainPrepare, ...fields });
const carrying = (...lines) => prepare({ calls: calls(...lines) });
const stubRequest = (...guessed) => ({ guessed: keys(...guessed), guessedBytesMax: 100, asOfMs: 0 });
const finish = (fields) => finishArgs(0, id, endingTexts({ ...plainEnding, ...fields }));
const commit = (ending, fields = {}) =>
  commitArgs(0, { id, endings: new Map([["own", { ...plainEnding, ...ending }]]), gathered: [], ...fields });
const gathering = (names, { atMs = nowMs, stubs = null, ...fields }) =>
  commit(
    { atMs },
    { stubs, gathered: [{ shardId: "other", keys: keys(...names), pieces: [], existing: [], ...fields }] },
  );
const stubs = (key, expireAtMs) => [{ dbIndex: 0, key, type: "string", expireAtMs }];
const awaited = (key) => ({ keys: keys(key), type: "list", group: null, ids: [] });

function verdicts(rules, expected, cases) {
  for (const [name, args] of Object.entries(cases))
    test(`${expected}: ${name}`, () => expect(verdictOf(rules, args)).toBe(expected));
}

describe("refusalOfGatewayCall() for the gateway itself", () => {
  verdicts(null, "admitted", {
    renewal: renewArgs(id),
    release: releaseArgs(id, "secret"),
    forgetting: forgetArgs(0, [id]),
    abort: finishArgs(0, id, null),
    "waiting for messages": ["raft.relayed", "1"],
    validation: validateArgs({ keys: [], isWhole: false }, []),
    "an empty read": read(),
    DBSIZE: keysArgs(allSlots, ["dbsize"]),
    "SCRIPT EXISTS": ["script", "exists", "0"],
    "SCRIPT SHOW": ["script", "show", "0"],
    "SCRIPT LOAD": ["script", "load", "return 1"],
  });
  verdicts(null, "NOPERM", {
    GET: ["get", "secret"],
    "SCRIPT FLUSH": ["script", "flush"],
    "a local command": ["config", "get", "*"],
    MULTI: transactionArgs([], calls("get secret"), false),
    "a read": read("get secret"),
    "a read with MULTI": readArgs({
      ...opening,
      calls: [{ dbIndex: 0, args: transactionArgs([], [], false) }],
    }),
    PREPARE: prepare({}),
    KEYS: keysArgs(allSlots, ["keys", "*"]),
    WATCH: ["raft.tokens", "secret"],
    waiting: awaitArgs(awaited("secret")),
  });
  verdicts(null, "TRYAGAIN", { COMMIT: commit({}), FINISH: finish({}) });

  test("admits COMMIT and FINISH only once they can do nothing but repeat the outcome", () => {
    const { transactions } = keyspace.shard;
    const other = roundId(nowMs, { series: "fedcba9876543210", number: 0 });
    const ends = [commit({}, { id: other }), finishArgs(0, other, endingTexts(plainEnding))];
    const verdictsNow = () => ends.map((args) => verdictOf(null, args));
    transactions.prepare(other, { home: "own", isWhole: false, keys: [], texts: ["app", "0"] });
    transactions.abortRound(other);
    expect(verdictsNow()).toEqual(["TRYAGAIN", "TRYAGAIN"]);
    transactions.end(other, false, nowMs);
    expect(verdictsNow()).toEqual(["admitted", "admitted"]);
  });
});

describe("refusalOfGatewayCall() for an unrestricted user", () => {
  verdicts(everything, "admitted", {
    "any call": carrying("flushall"),
    "a clock that is one minute ahead": prepare({}, nowMs + 60_000),
  });
  verdicts(everything, "NOPERM", {
    "a later clock": prepare({}, nowMs + 60_001),
    "a clock that is no number": prepare({}).with(1, "soon"),
    RESOLVE: resolveArgs(0, id, "own"),
  });
  verdicts(everything, "TRYAGAIN", { "an abort with a later clock": finishArgs(nowMs + 60_001, id, null) });
});

describe("refusalOfGatewayCall() for a user that is restricted to databases", () => {
  const ofDatabaseZero = {
    WATCH: ["raft.tokens", "secret"],
    "a stream's last ID": ["raft.lastid", "secret"],
    "waiting for a key that it says is elsewhere": awaitArgs({
      ...awaited("secret"),
      keys: [{ dbIndex: 1, key: "secret" }],
    }),
    "a read": read("get secret"),
    "a write": carrying("set secret 1"),
    "a probe": prepare({ probes: calls("llen secret") }),
    "a copy to it": prepare({ calls: inOne("copy a secret replace db 0") }),
    "a move to it": prepare({ calls: inOne("move a 0") }),
    "a change of its index": prepare({ calls: inOne("ft.dropindex index dd") }),
    "a sent value": prepare({ sent: keys("secret") }),
    "a guessed value": prepare({ stubRequest: stubRequest("secret") }),
    "a stub": prepare({ keys: keys("secret"), stubRequest: stubRequest() }),
    listings: prepare({ listings: keys("*") }),
    KEYS: keysArgs(allSlots, ["keys", "*"]),
    SCAN: scanArgs(calls("scan 0")[0]),
    "a requeued element": requeueArgs(["blpop", "secret", "0"], ["secret", "element"]),
    "a gathered key": gathering(["secret"], {}),
    "a stored value": finish({ pieces: pieces("secret") }),
    "a removed key": finish({ removed: keys("secret") }),
    "a flush": finish({ flushes: calls("flushdb") }),
  };
  harness.runArgs(["FT.CREATE", "index", "PREFIX", "1", "doc:", "SCHEMA", "t", "TAG"]);

  test.each(Object.entries(ofDatabaseZero))("database 0 is needed for %s", (_name, args) => {
    expect(verdictOf(`${everything} db=0,1`, args)).toBe("admitted");
    expect(verdictOf(`${everything} db=1`, args)).toMatch(/NOPERM|TRYAGAIN/);
  });

  test("the stream of a feed needs all databases", () => {
    keyspace.definitions.set(
      "feed",
      "changes",
      definitionText({ pattern: "*", lengthMax: 1, hasValues: true }),
    );
    const verdict = verdictOf(`${everything} db=0,1`, prepare({ sent: keys("changes") }));
    keyspace.definitions.delete("feed", "changes");
    expect(verdict).toBe("NOPERM");
  });
});

describe("refusalOfGatewayCall() for a restricted user", () => {
  verdicts(typical, "admitted", {
    "MULTI in a pinned database": transactionArgs([pinGuard(1)], calls("get app:a"), true),
    WATCH: ["raft.tokens", "app:a", "inbox:a"],
    reservation: reserveArgs(id, "", awaited("app:a")),
    "a blocked client's reads": read("raft.ready app:a 1", "raft.lastid app:a"),
    "a blocked client's PREPARE": prepare({ watched: keys("app:a").map(blockedGuard) }),
    "a batch": prepare({ calls: [...calls("set app:a 1"), boundary, ...calls("eval return 0"), boundary] }),
    "a pipeline with MULTI": prepare({
      isPipeline: true,
      calls: [{ dbIndex: 0, args: transactionArgs([], [], true) }],
    }),
    "SCAN in MULTI": prepare({ calls: [{ dbIndex: 0, args: scanArgs(calls("scan 0")[0]) }] }),
    "the check of an index": prepare({ probes: calls("raft.indexcheck ft.create index schema a text") }),
    "readable values": prepare({ sent: keys("app:a", "shared:a"), stubRequest: stubRequest("shared:a") }),
    "values that are only measured": prepare({ sent: keys("inbox:a"), sentBytesMax: 0 }),
    "a stub of a write-only key": prepare({ keys: keys("inbox:a"), stubRequest: stubRequest() }),
    listings: prepare({ listings: keys("*") }),
    "gathered values": gathering(["app:a", "shared:a", "shared:hash"], {
      pieces: pieces("app:a", "shared:a", "shared:hash"),
    }),
    "an expired stub of a writable key": gathering(["app:a"], { stubs: stubs("app:a", 1) }),
    "changes of writable keys": finish({ pieces: pieces("app:a"), removed: keys("inbox:a") }),
    "a requeued element": requeueArgs(["blpop", "app:a", "0"], ["app:a", "element"]),
    "a query": searchPartArgs(allSlots, ["ft.search", "index", "*"], {}),
  });
  verdicts(typical, "NOPERM", {
    "WATCH of another key": ["raft.tokens", "app:a", "secret"],
    "waiting for another key": awaitArgs(awaited("secret")),
    "a read of another key": read("get secret"),
    "a read of a write-only key": read("get inbox:a"),
    "a write of a read-only key": carrying("del shared:a"),
    "a probe of another key": prepare({ probes: calls("lindex secret 0") }),
    "a dangerous command": carrying("restore app:a 0 payload"),
    "a command without keys": carrying("flushall"),
    "SORT with patterns": carrying("sort_ro app:a get secret"),
    "an internal read": read("raft.copies secret"),
    "an internal write in a pipeline": prepare({
      isPipeline: true,
      calls: [{ dbIndex: 0, args: forgetArgs(0, []) }],
    }),
    "a read within a read": prepare({ calls: [{ dbIndex: 0, args: read() }] }),
    "the check of a feed": prepare({ probes: calls("raft.feedcheck drop app:feed") }),
    "a sent value": prepare({ sent: keys("secret") }),
    "a guessed value": prepare({ stubRequest: stubRequest("inbox:a") }),
    "a report as of a later time": prepare({ stubRequest: { ...stubRequest(), asOfMs: nowMs + 60_001 } }),
    "a stub of another key": prepare({ keys: keys("secret"), stubRequest: stubRequest() }),
    "a stub that may be sent with its value": prepare({
      keys: keys("inbox:hash"),
      stubRequest: stubRequest(),
    }),
    "an element for another key": requeueArgs(["blpop", "app:a", "0"], ["secret", "element"]),
    "an element of a forbidden call": requeueArgs(["blpop", "secret", "0"], ["secret", "element"]),
    KEYS: keysArgs(allSlots, ["keys", "*"]),
    "KEYS with too many arguments": keysArgs(allSlots, ["keys", "*", "more"]),
    "another command in the place of SCAN": scanArgs(calls("echo 0")[0]),
    "a query with malformed defaults": searchPartArgs(allSlots, ["ft.search", "index", "*"], {}).with(3, "{"),
    "a truncated PREPARE": prepare({}).slice(0, 8),
  });
  verdicts(typical, "TRYAGAIN", {
    "a late call": commit({ calls: calls("lpush secret 1") }),
    "a later time for the calls": commit({ atMs: nowMs + 60_001 }),
    "a value in an ending": commit({ pieces: pieces("shared:a") }),
    "another gathered key": gathering(["secret"], {}),
    "a value that is not gathered": gathering(["app:a"], { pieces: pieces("secret") }),
    "an existing key that is not gathered": gathering(["app:a"], { existing: keys("secret") }),
    "a stub that is not gathered": gathering(["app:a"], { stubs: stubs("secret", 0) }),
    "a key that is gathered twice": gathering(["shared:a", "shared:a"], {}),
    "an expired stub of a read-only key": gathering(["shared:a"], { stubs: stubs("shared:a", 1) }),
    "an expired field of a read-only key": gathering(["shared:hash"], {
      atMs: nowMs + 2000,
      pieces: pieces("shared:hash"),
    }),
    "a stored value": finish({ pieces: pieces("app:a", "secret") }),
    "a removed key": finish({ removed: keys("shared:a") }),
    "an expiry time": finish({ expiries: stubs("secret", 1) }),
    "an event": finish({ events: [{ dbIndex: 0, key: "secret", events: ["del"] }] }),
    "a flush": finish({ flushes: calls("flushdb") }),
    "a malformed piece": finish({ pieces: [["", "0", "1", "garbage"]] }),
  });

  test("the steps of a command need only its keys", () => {
    const steps = prepare({
      probes: calls("lindex app:a 0", "llen app:b"),
      calls: calls("lpop app:a", "rpush app:b 1"),
    });
    expect(verdictOf("~app:* +lmove", steps)).toBe("admitted");
  });

  test("a key pattern gives nothing without a command of the same selector", () => {
    expect(verdictOf("~* +@read", read("get secret"))).toBe("admitted");
    expect(verdictOf("~* +@read", finish({ removed: keys("secret") }))).toBe("TRYAGAIN");
    for (const rules of ["~* +ping", "~* +eval", "~app:* +get (~* +ping)"]) {
      expect(verdictOf(rules, read("get secret"))).toBe("NOPERM");
      expect(verdictOf(rules, prepare({ sent: keys("secret") }))).toBe("NOPERM");
      expect(verdictOf(rules, prepare({ listings: keys("*") }))).toBe("NOPERM");
    }
  });
});
