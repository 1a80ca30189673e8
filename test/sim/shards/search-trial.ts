// A search index in a part of the histories. Clients add and delete documents in slots that migrate, and query all of them. A query
// must return each document once that existed throughout it, with its content, and none that did not exist at any time during it. A second
// index is created and dropped all the time, so that the shards have to agree on definitions. Queries take many slices, and the nodes save
// their indexes after a few changes.

import { assert } from "../../../src/base/assert.ts";
import { indexesOf } from "../../../src/search/indexes.ts";
import { textOf } from "../world/virtual-client.ts";
import { TrialClients } from "./trial-clients.ts";

const documentsMax = 90;
const schema = ["ON", "HASH", "PREFIX", "1", "doc:", "SCHEMA", "n", "NUMERIC"];
const query = ["FT.SEARCH", "documents", "@n:[0 +inf]", "LIMIT", "0", "1000"];
const keysIn = (reply) => reply.items.filter((_, at) => at % 2 === 1).map(textOf);

export class SearchTrial {
  #world;
  #random;
  #tags;
  #clients;
  /** By key: how its HSET and its DEL have ended. Each is "unsent", "unknown", "refused" or "answered". */
  #documents = new Map();
  #queryCount = 0;

  constructor(random, world, tags) {
    this.#world = world;
    this.#random = random;
    this.#tags = tags;
    this.#clients = new TrialClients(world, random);
  }

  get counts() {
    return { "search-query": this.#queryCount };
  }

  start() {
    this.#clients.callUntil(["FT.CREATE", "documents", ...schema], /^OK$|already exists/);
    for (let left = 2; left > 0; left--) this.#clients.add(() => this.#write());
    this.#clients.add(() => (this.#random.below(8) === 0 ? this.#define() : this.#query()));
  }

  stop() {
    this.#clients.stop();
  }

  /** To be called at rest. */
  check() {
    const stored = Array.from(this.#world.invariants.committedStates.values(), ({ keyspace }) =>
      [...this.#documents.keys()].filter((key) => keyspace.db(0).peekStored(key) !== undefined),
    ).flat();
    const { args, ended } = this.#query();
    const reply = this.#clients.callUntil(args, /^\[/);
    ended({ kind: "answered", reply });
    const found = keysIn(reply);
    assert(found.sort().join() === stored.sort().join(), `the documents ${stored} at rest, not ${found}`);
    for (const { name, process } of this.#world.running) this.#checkIndex(name, process.node.keyspace);
  }

  /** A follower answers no query, but would after a failover. */
  #checkIndex(name, keyspace) {
    const index = keyspace === null ? undefined : indexesOf(keyspace).named("documents");
    if (index?.isCurrent !== true) return;
    const storedCount = [...this.#documents.keys()].filter((key) => keyspace.db(0).peekStored(key)).length;
    const { size } = index.contents.keys;
    assert(size === storedCount, `${storedCount} documents in the index of ${name}, not ${size}`);
  }

  #write() {
    const random = this.#random;
    // After the first documents, writes are spread over the whole history, so that restarts fall between them.
    if (this.#documents.size > documentsMax / 3 && random.below(10) > 0) return { args: ["PING"] };
    const deletable = [...this.#documents].filter(
      ([, { set, del }]) => set === "answered" && del === "unsent",
    );
    if (deletable.length > 5 && random.below(4) === 0) {
      const [key, document] = deletable[random.below(deletable.length)];
      document.del = "unknown";
      return { args: ["DEL", key], ended: ({ kind }) => (document.del = kind) };
    }
    const number = this.#documents.size;
    if (number >= documentsMax || random.below(2) === 0) return { args: ["PING"] };
    const key = `doc:{${this.#tags[random.below(this.#tags.length)]}}${number}`;
    const document = { set: "unknown", del: "unsent" };
    this.#documents.set(key, document);
    return { args: ["HSET", key, "n", String(number)], ended: ({ kind }) => (document.set = kind) };
  }

  #define() {
    return {
      args: this.#random.below(2) === 0 ? ["FT.CREATE", "other", ...schema] : ["FT.DROPINDEX", "other"],
    };
  }

  #query() {
    const before = new Map(Array.from(this.#documents, ([key, document]) => [key, { ...document }]));
    return {
      args: query,
      ended: ({ kind, reply }) => {
        if (kind === "answered") this.#checkResult(reply, before);
      },
    };
  }

  #checkResult(reply, before) {
    assert(reply.kind === "array", `a result of FT.SEARCH, not ${textOf(reply)}`);
    this.#queryCount++;
    const [total, keys] = [textOf(reply.items[0]), keysIn(reply)];
    for (const [at, key] of keys.entries())
      assert(
        textOf(reply.items[2 * at + 2]) === `[n, ${key.split("}")[1]}]`,
        `the content of ${key} in ${textOf(reply)}`,
      );
    const found = new Set(keys);
    assert(
      found.size === keys.length && Number(total) === keys.length,
      `each document once: ${textOf(reply)}`,
    );
    for (const [key, { set, del }] of this.#documents) {
      const existed = before.get(key)?.set === "answered" && (del === "unsent" || del === "refused");
      const wasAbsent = set === "refused" || before.get(key)?.del === "answered";
      assert(found.has(key) ? !wasAbsent : !existed, `${key} ${existed ? "in" : "not in"} ${textOf(reply)}`);
    }
  }
}
