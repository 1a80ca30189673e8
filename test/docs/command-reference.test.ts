// The handwritten parts of the command reference against the command table, the error texts and the real servers.

import { expect, test } from "bun:test";
import { syntaxOf } from "../../src/commands/syntax.ts";
import { bulkOf, elementsOf } from "../differential/comparison/reply-text.ts";
import { SocketTarget } from "../differential/targets/socket-target.ts";
import { withRedis } from "../differential/targets/with-redis.ts";
import { sourceFiles } from "../tidy/source-text.ts";
import { differencesIn, notesUnder } from "./command-notes.ts";
import { indirectlyLogged, listedCommands } from "./command-reference.ts";
import { readPages } from "./pages.ts";

const pages = readPages();
const byTitle = new Map(listedCommands.map(({ title, command }) => [title, command]));
const missing = notesUnder("| missing commands | from | instead |", pages).flatMap(({ titles }) => titles);

test.each([
  "ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]",
  "XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
  "SORT_RO key [BY by-pattern] [LIMIT offset count] [GET get-pattern [GET get-pattern ...]] [ASC | DESC] [ALPHA]",
  "LINSERT key <BEFORE | AFTER> pivot element",
  'MIGRATE host port <key | ""> destination-db timeout [COPY] [REPLACE] [AUTH auth | AUTH2 username password] [KEYS keys [keys ...]]',
])("syntaxOf() gives %s", (syntax) => {
  const [title = ""] = syntax.split(" ");
  expect(syntaxOf(title, byTitle.get(title)?.arguments ?? [])).toBe(syntax);
});

test("every difference from Redis names commands that exist", () => {
  const differences = differencesIn(pages);
  expect(differences.length).toBeGreaterThan(50);
  expect(differences.filter(({ titles }) => titles.length === 0)).toEqual([]);
  const named = [...differences.flatMap(({ titles }) => titles), ...indirectlyLogged];
  expect(named.filter((title) => !byTitle.has(title))).toEqual([]);
});

test("the commands that are listed as missing do not exist", () => {
  expect(missing).toContain("TRIMSLOTS");
  expect([...byTitle.keys()].filter(isListedAsMissing)).toEqual([]);
});

function isListedAsMissing(title: string): boolean {
  return missing.some((name) =>
    name.endsWith("*") ? title.startsWith(name.slice(0, -1)) : `${title} `.startsWith(`${name} `),
  );
}

for (const release of ["redis-7.2", "redis-8.8", "valkey-9.1"] as const) {
  withRedis(
    "the command reference",
    (redis) => {
      test("has each command of the real server, or lists it as missing", async () => {
        const server = await SocketTarget.connect("redis", { path: redis().socketPath });
        const [reply = ""] = await server.exchange([["COMMAND", "LIST"]]);
        await server.close();
        const titles = (elementsOf(reply) ?? []).map((name) =>
          (bulkOf(name) ?? "").toUpperCase().replace("|", " "),
        );
        expect(titles).toContain("CLIENT KILL");
        const known = new Set([...byTitle.keys()].flatMap((title) => [title, title.split(" ")[0]]));
        expect(titles.filter((title) => !known.has(title) && !isListedAsMissing(title))).toEqual([]);
      });
    },
    { release },
  );
}

test("raft-commands.md has every RAFT command and subcommand", () => {
  const { text = "" } = pages.find(({ path }) => path === "docs/reference/raft-commands.md") ?? {};
  const forms = listedCommands
    .filter(({ command }) => command.group === "raft")
    .flatMap(({ title, command: { arguments: args } }) =>
      args[0]?.type === "oneof" ? (args[0].arguments ?? []).map(({ token }) => `${title} ${token}`) : [title],
    );
  expect(forms).toContain("RAFT.NODE REMOVE");
  expect(forms.filter((form) => !text.includes(`\`${form}`))).toEqual([]);
});

test("the errors that the pages quote are in the source", () => {
  const source = sourceFiles("src/resp", "src/base")
    .map(({ text }) => text)
    .join("\n");
  const quoted = notesUnder("| error | cause |", pages).flatMap(({ titles }) => titles);
  expect(quoted.length).toBeGreaterThan(0);
  // An ellipsis stands for a variable part.
  expect(quoted.filter((text) => !text.split("…").every((part) => source.includes(part)))).toEqual([]);
});
