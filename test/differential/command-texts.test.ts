// vlot describes its commands in its own words: no description shares seven words in a row with one of a real server. Names, syntax
// and error texts are the interface, and are not compared. A server that has modules loaded is compared with their texts too.

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Serving } from "../server/serving.ts";
import { until } from "../support/until.ts";
import { bulkOf, elementsOf } from "./comparison/reply-text.ts";
import { realServers } from "./targets/real-servers.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const sharedWordsMin = 7;
/** The fields of COMMAND DOCS and COMMAND INFO that hold prose. */
const proseFields = new Set(["summary", "complexity", "history", "replaced_by", "notes"]);

let ownTexts = [];
const serving = new Serving();
beforeAll(async () => {
  ownTexts = await textsOf({ host: "127.0.0.1", port: serving.port });
});
afterAll(() => serving.close());

test("the comparison finds seven shared words in any case and punctuation, and not six", () => {
  const theirs = [{ source: "theirs", text: "One two, three four (five) six seven eight." }];
  const ours = ["Zero one TWO three-four five six seven", "one two three four five six eight"];
  const found = repeatedIn(
    ours.map((text, at) => ({ source: String(at), text })),
    theirs,
  );
  expect(found).toEqual(['0 repeats theirs: "one two three four five six seven"']);
});

for (const release of Object.keys(realServers)) {
  withRedis(
    "the descriptions of commands",
    (redis) => {
      test("share no seven words in a row with those of the real server and its Sentinel", async () => {
        const theirs = [...(await textsOf({ path: redis().socketPath })), ...(await sentinelTexts(release))];
        const kinds = ["lpop summary", "lpop complexity", "lpop history", "eval notes"];
        const expected = [...kinds, "client|kill summary", "acl HELP", "debug HELP", "sentinel HELP"];
        for (const texts of [ownTexts, theirs])
          expect(texts.map(({ source }) => source)).toEqual(expect.arrayContaining(expected));
        expect(repeatedIn(ownTexts, theirs)).toEqual([]);
      });
    },
    { release, args: ["--enable-debug-command", "yes"] },
  );
}

function repeatedIn(ours, theirs) {
  const sources = new Map(theirs.flatMap(({ source, text }) => runsOf(text).map((run) => [run, source])));
  return ours.flatMap(({ source, text }) => {
    const run = runsOf(text).find((each) => sources.has(each));
    return run === undefined ? [] : [`${source} repeats ${sources.get(run)}: "${run}"`];
  });
}

function runsOf(text) {
  const words = text.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return words.slice(sharedWordsMin - 1).map((_, at) => words.slice(at, at + sharedWordsMin).join(" "));
}

/** Only a server that runs as a Sentinel describes the SENTINEL commands. */
async function sentinelTexts(release) {
  const folder = mkdtempSync(join(tmpdir(), "vlot-sentinel-"));
  const [config, path] = [join(folder, "sentinel.conf"), join(folder, "socket")];
  writeFileSync(config, `port 0\nbind 127.0.0.1\nunixsocket ${path}\ndir ${folder}\n`);
  const sentinel = Bun.spawn([realServers[release].path, config, "--sentinel"], { stdout: "ignore" });
  try {
    return await until("the Sentinel answers", () => textsOf({ path }));
  } finally {
    sentinel.kill();
    await sentinel.exited;
    rmSync(folder, { recursive: true });
  }
}

/** All prose of a server's COMMAND DOCS, COMMAND INFO and HELP replies, each text with the command and field that it is from. */
async function textsOf(address) {
  const server = await SocketTarget.connect("server", address);
  const [docs, infos] = (await server.exchange([["COMMAND", "DOCS"], ["COMMAND"]])).map(decoded);
  const documented = withSubcommands(docs);
  // DEBUG has subcommands that the command table does not list.
  const containers = documented.flatMap(([name]) => /^debug$|^.*(?=\|help$)/i.exec(name) ?? []);
  const helps = await server.exchange(containers.map((name) => [name, "HELP"]));
  await server.close();
  return [
    ...documented.flatMap(([name, fields]) => proseIn(name, fields)),
    ...infos.flatMap((info) => [info].concat(info[9])).flatMap((info) => proseIn(info[0], info[8])),
    ...containers.flatMap((name, at) =>
      paragraphsOf(decoded(helps[at])).map((text) => ({ source: `${name} HELP`, text })),
    ),
  ];
}

function withSubcommands(docs) {
  return pairsOf(docs).flatMap(([name, fields]) => {
    const { subcommands = [], ...own } = Object.fromEntries(pairsOf(fields));
    return [[name, Object.entries(own).flat()]].concat(withSubcommands(subcommands));
  });
}

/** At any depth, since arguments can have summaries too. */
function proseIn(name, value) {
  if (!Array.isArray(value)) return [];
  return value.flatMap((element, at) => {
    const field = value[at - 1];
    if (at % 2 === 0 || !proseFields.has(field)) return proseIn(name, element);
    const texts = field === "history" ? element.map(([, change]) => change) : [element];
    return texts.map((text) => ({ source: `${name} ${field}`, text }));
  });
}

/** The description of each subcommand as one text. Syntax is not indented, or by eight spaces or more where it continues. */
function paragraphsOf(lines) {
  const described = [lines].flat().map((line) => (/^ {1,7}\S/.test(line) ? line : "\n"));
  return described.join("").split("\n").filter(Boolean);
}

function pairsOf(list) {
  return list.flatMap((name, at) => (at % 2 === 0 ? [[name, list[at + 1]]] : []));
}

function decoded(reply) {
  return elementsOf(reply)?.map(decoded) ?? bulkOf(reply) ?? reply.slice(1, -2);
}
