// How many round trips a pipeline takes, with a password, on the leader, a follower and a gateway.

import { describe, expect, test } from "bun:test";
import { probesOf } from "../../commands/growth/probes.ts";
import { range } from "../../commands/growth/stored.ts";
import { listedCommands } from "../../docs/command-reference.ts";
import { mayAddRoundTrips } from "../../docs/pipeline-table.ts";
import { DistantWorld, type Entrance, entrances } from "./distant-world.ts";

const login = "AUTH secret";
/** For a write. */
const least = { leader: 1, follower: 2, gateway: 2 };
const limitMs = 120_000;

const times = (count, ...lines) => range(count, () => lines).flat();
const quoted = (args) =>
  args.map((word) => `"${Buffer.from(word, "latin1").toString("hex").replace(/../g, "\\x$&")}"`);

let shared = null;
function distantWorld() {
  if (shared !== null) return shared;
  shared = new DistantWorld({ isWatched: false });
  shared.talk("leader", "ACL SETUSER default on >secret ~* &* +@all");
  return shared;
}

describe.each(entrances)("on a %s", (entrance) => {
  test(
    "only the commands that the reference lists add a round trip between two writes",
    () => {
      const world = distantWorld();
      const talk = world.talk(entrance, login, "SET before 1");
      const slow = [];
      const others = listedCommands.filter((listed) => !mayAddRoundTrips(listed, entrance));
      for (const { title } of others) {
        const [probe] = probesOf(title.toLowerCase().replace(" ", "|"));
        const lines = [quoted(probe.at(5).args).join(" "), ...(title === "MULTI" ? ["DISCARD"] : [])];
        const { replies, roundTrips } = world.count(talk, ["SET before 1", ...lines, "SET after 1"]);
        expect([replies[0], replies.at(-1)]).toEqual(["OK", "OK"]);
        if (roundTrips > least[entrance]) slow.push(`${title}: ${roundTrips}`);
      }
      expect(others.length).toBeGreaterThan(300);
      expect(slow).toEqual([]);
    },
    limitMs,
  );

  test.each([
    ["PING", times(10, "SET a 1", "PING")],
    ["errors", times(10, "SET a 1", "NOSUCH", "GET", "EXEC", "DISCARD")],
    ["transactions", times(10, "MULTI", "INCR n", "EXEC", "MULTI", "NOSUCH", "EXEC", "MULTI", "EXEC")],
    ["a first command that needs the newest users", ["PING", "SET a 1"]],
  ])(
    "a pipeline of writes takes no longer with %s",
    (_, lines) => {
      const world = distantWorld();
      expect(world.count(world.talk(entrance, login, "SET a 1"), lines).roundTrips).toBe(least[entrance]);
    },
    limitMs,
  );

  test("WATCH takes no round trip of its own for the users, and is checked against the newest permissions", () => {
    const world = distantWorld();
    world.talk("leader", login, "ACL SETUSER watcher reset on >secret ~* +@all");
    const talk = world.talk(entrance, "AUTH watcher secret");
    const { replies, roundTrips } = world.count(talk, ["WATCH w"], ["GET w"], ["MULTI", "SET w 1", "EXEC"]);
    expect([roundTrips, replies.at(-1)]).toEqual([{ leader: 3, follower: 5, gateway: 4 }[entrance], "[OK]"]);
    world.talk("leader", login, "ACL SETUSER watcher resetkeys");
    expect(world.count(talk, ["WATCH w", "PING"]).replies).toEqual([
      expect.stringContaining("NOPERM"),
      "PONG",
    ]);
  });

  test(
    "5,000 writes of a new connection take at most three times as long as one",
    () => {
      const world = distantWorld();
      const lines = range(5000, (at) => `SET key:${at} value`);
      const { replies, roundTrips } = world.count(world.talk(entrance, login, "SET a 1"), lines);
      expect(new Set(replies)).toEqual(new Set(["OK"]));
      expect(roundTrips).toBeLessThanOrEqual(3 * least[entrance]);
    },
    limitMs,
  );
});

describe("SELECT between the writes of a pipeline", () => {
  const lines: readonly string[] = [
    "INCR n",
    "SELECT 1",
    "INCR n",
    "SELECT 2",
    "INCR n",
    "SELECT 0",
    "INCR n",
  ];

  test.each(entrances)("adds no round trip on a %s, with and without requirepass", (entrance: Entrance) => {
    for (const first of [[], ["CONFIG SET requirepass secret", login]]) {
      const world = new DistantWorld({ isWatched: false });
      expect(world.count(world.talk(entrance, ...first, "SET a 1"), lines)).toEqual({
        roundTrips: least[entrance],
        replies: ["1", "OK", "1", "OK", "1", "OK", "2"],
      });
    }
  });

  test.each(entrances)("is checked against the newest rules of an ACL user on a %s", (entrance: Entrance) => {
    const world = new DistantWorld({ isWatched: false });
    const admin = world.talk("leader", "ACL SETUSER app on >secret ~* &* +@all");
    const talk = world.talk(entrance, "AUTH app secret", "SET a 1");
    admin.ask("ACL SETUSER app -select");
    expect(talk.ask("INCR n", "SELECT 1", "INCR n")).toEqual(["1", expect.stringContaining("NOPERM"), "2"]);
  });

  test("leads no write into a database that `default` has just lost, although the gateway does not know yet", () => {
    const world = new DistantWorld({ isWatched: false });
    const admin = world.talk("leader");
    const talk = world.talk("gateway", "SET a 1");
    admin.ask("ACL SETUSER default db=0");
    expect(talk.ask("INCR n", "SELECT 1", "INCR n")).toEqual(["1", "OK", expect.stringContaining("NOPERM")]);
  });
});
