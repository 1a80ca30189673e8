// What worked in a release keeps working. Each released build and the current one get the release's command scripts and seeded random
// calls, and every difference must be in releases/changed-results.ts. SEED=n takes other calls.

import { describe, expect } from "bun:test";
import { bulkOf, elementsOf } from "../../differential/comparison/reply-text.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { changedResults, redisSettings } from "../../releases/changed-results.ts";
import { compare } from "../../releases/comparison.ts";
import { callsOf, coreEpisodes, randomEpisodes, scriptEpisodes } from "../../releases/episodes.ts";
import { jsonEpisode } from "../../releases/json-calls.ts";
import { searchEpisode } from "../../releases/search-calls.ts";
import { executableOf } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { hasCommit, releasedCommits } from "../../support/history.ts";
import { long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const seed = Number(process.env["SEED"] ?? 1);
const counts = sized({
  quick: { core: 1, json: 4, search: 2 },
  long: { core: 25, json: 150, search: 50 },
  soak: { core: 100, json: 600, search: 200 },
});
const protocols = sized({ quick: ["2"], long: ["2", "3"] });
/** The others have the replies of Redis, so the differential tests notice a change. */
const isReplayed = sized({ quick: (path) => /json|search/.test(path), long: () => true });

/** Options of Redis' modules that are known, fixed, or unknown here. */
const moduleOptions = callsOf(
  [
    "search-on-oom return",
    "search-workers 4",
    "search-multi-text-slop 5",
    "bf-error-rate 0.5",
    "cf-other 4",
    "search-other 1",
  ].flatMap((setting) => [`CONFIG SET ${setting}`, `CONFIG GET ${setting.split(" ")[0]}`]),
);

for (const [level, commit] of [
  ...sized({
    quick: [],
    long: [
      [14, releasedCommits.level14],
      [15, releasedCommits.level15],
    ],
  }),
  [16, releasedCommits.level16],
])
  describe.skipIf(!hasCommit(commit))(`against 0.${level} (SEED=${seed})`, () => {
    const changes = changedResults.filter(({ from }) => from.includes(level));

    long(scenario)(
      "each difference is a listed change, and each listed change has an example",
      async (place) => {
        const builds = await startBuilds(place, commit);
        expect(await namesLost(builds)).toEqual([]);
        for (const change of changes) {
          const { seen, unexplained } = await compare({ ...builds, changes }, examplesOf([change]), "2");
          expect([change.note, seen.has(change), unexplained]).toEqual([change.note, true, []]);
        }
        await expectListed({ ...builds, changes }, [
          { title: "options", calls: moduleOptions },
          ...examplesOf(changedResults.filter((change) => !changes.includes(change))),
          ...coreEpisodes(seed, counts.core),
          ...moduleEpisodes(commit),
        ]);
        if (level !== 15) return;

        for (const setting of redisSettings)
          expect(await builds.current.exchange([["CONFIG", "SET", ...setting.split(" ")]])).toEqual([
            "+OK\r\n",
          ]);
        const optional = changes.filter(({ setting }) => setting !== undefined);
        await expectListed({ ...builds, changes: changes.filter((change) => !optional.includes(change)) }, [
          ...examplesOf(optional),
          ...moduleEpisodes(commit),
        ]);
      },
    );

    long(scenario)("large documents that the release took are stored and found", async (place) => {
      const builds = await startBuilds(place, commit);
      const objects = JSON.stringify(Array.from({ length: 400_000 }, (_, at) => ({ a: at, b: 1 })));
      const words = Array.from({ length: 30_000 }, (_, at) => `w${at}`).join(" ");
      const calls = [
        ...callsOf(["CONFIG SET maxmemory 120mb", "FT.CREATE i PREFIX 1 h SCHEMA t TEXT"]),
        ["HSET", "h", "t", words],
        ...callsOf(["FT.SEARCH i w29999 NOCONTENT", "FLUSHALL"]),
        ...(level === 14
          ? [
              ["JSON.SET", "j", "$", objects],
              ...callsOf(["JSON.GET j $[-1]", "JSON.TYPE j $..a", "JSON.DEL j $[*].b"]),
            ]
          : []),
      ];
      const [before, now] = await Promise.all([
        builds.released.exchange(calls),
        builds.current.exchange(calls),
      ]);
      expect(now.filter((reply) => reply.startsWith("-"))).toEqual([]);
      expect(now.map((reply) => Bun.hash(reply))).toEqual(before.map((reply) => Bun.hash(reply)));
    });
  });

function examplesOf(changes) {
  return changes.map(({ example, note }) => ({ title: note, calls: callsOf(example) }));
}

function moduleEpisodes(commit) {
  return [
    ...scriptEpisodes(commit, isReplayed),
    ...randomEpisodes(jsonEpisode, seed, counts.json),
    ...randomEpisodes(searchEpisode, seed, counts.search),
  ];
}

async function expectListed(comparison, episodes) {
  const callCount = episodes.reduce((count, { calls }) => count + calls.length, 0);
  for (const protocol of protocols) {
    const { unexplained, workedCount } = await compare(comparison, episodes, protocol);
    expect(unexplained.slice(0, 10).join("\n\n")).toBe("");
    expect(workedCount).toBeGreaterThan(callCount / 2);
  }
}

async function startBuilds(place, commit) {
  const ports = freePorts(2);
  const [released, current] = await Promise.all(
    [{ name: "released", executable: executableOf(commit) }, { name: "current" }].map(async (options, at) => {
      const node = new VlotProcess(place, {
        ...options,
        port: ports[at],
        flags: ["--init", "--log-fsync", "no"],
      });
      await node.start();
      await until(`${node.name} serves`, async () => (await node.ask("DBSIZE")) === 0);
      const target = await SocketTarget.connect(node.name, { host: "127.0.0.1", port: node.port });
      place.atEnd(() => target.close());
      return target;
    }),
  );
  return { released, current };
}

async function namesLost({ current, released }) {
  return [...(await namesOf(released)).difference(await namesOf(current))];
}

/** Of its commands, options and fields of INFO. */
async function namesOf(target) {
  const [commands, options, info] = await target.exchange(
    callsOf(["COMMAND LIST", "CONFIG GET *", "INFO everything"]),
  );
  const optionNames = elementsOf(options).filter((_, at) => at % 2 === 0);
  // Statistics are listed only for what has happened.
  const fields = info.match(/^(?!cmdstat|latency_|errorstat)\w+(?=:)/gm);
  return new Set([...elementsOf(commands), ...optionNames].map(bulkOf).concat(fields));
}
