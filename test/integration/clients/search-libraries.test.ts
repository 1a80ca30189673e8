// LangGraph's checkpointer and store, LangChain's vector store and redis-om, unchanged, on a follower of three nodes while the leader is killed.

import { expect } from "bun:test";
import { createRequire } from "node:module";
import { RedisSaver } from "@langchain/langgraph-checkpoint-redis";
import { RedisStore } from "@langchain/langgraph-checkpoint-redis/store";
import { FluentRedisVectorStore, Num, Tag, Text } from "@langchain/redis";
import { EntityId, Repository, Schema } from "redis-om";
import { Shift } from "../../applications/application.ts";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

/** The version of node-redis that redis-om comes with. */
const { createClient } = createRequire(import.meta.resolve("redis-om"))("redis");

/** One dimension for each of these words, and one that keeps a vector from being zero. */
const embed = (text) => [...["rice", "pasta", "Delft"].map((word) => Number(text.includes(word))), 0.1];
const embeddings = {
  embedQuery: (text) => Promise.resolve(embed(text)),
  embedDocuments: (texts) => Promise.resolve(texts.map(embed)),
};

async function checkpointer(url) {
  const saver = await RedisSaver.fromUrl(url);
  const round = async (number) => {
    const thread = { configurable: { thread_id: `user-${number}@site`, checkpoint_ns: "" } };
    let config = thread;
    for (let step = 0; step < 3; step++) {
      const checkpoint = {
        v: 4,
        id: `1ef0-${step}`,
        ts: new Date(1_800_000_000_000 + step).toISOString(),
        channel_values: { messages: [`hello ${step}`] },
        channel_versions: { messages: step + 1 },
        versions_seen: {},
      };
      const metadata = { source: step === 0 ? "input" : "loop", step, parents: {} };
      config = await saver.put(config, checkpoint, metadata, { messages: step + 1 });
    }
    await saver.putWrites(config, [["messages", "pending"]], "task");
    const latest = await saver.getTuple(thread);
    expect(latest.checkpoint.channel_values).toEqual({ messages: ["hello 2"] });
    expect(latest.pendingWrites).toEqual([["task", "messages", "pending"]]);
    const steps = async (options) =>
      (await Array.fromAsync(saver.list(thread, options))).map(({ metadata }) => metadata.step);
    expect(await steps({})).toEqual([2, 1, 0]);
    expect(await steps({ filter: { source: "loop" }, limit: 1 })).toEqual([2]);
    expect(await steps({ filter: { step: 1 } })).toEqual([1]);
    await saver.deleteThread(thread.configurable.thread_id);
    expect(await steps({})).toEqual([]);
  };
  return { round, close: () => saver.end() };
}

async function store(url) {
  const memories = await RedisStore.fromConnString(url, {
    index: { dims: 4, fields: ["likes"], embed: embeddings },
  });
  const round = async (number) => {
    const namespace = ["memories", `user${number}`];
    await memories.put(namespace, "food-1", { likes: "rice" });
    await memories.put(namespace, "food-1", { likes: "pasta" });
    await memories.put(namespace, "city", { likes: "Delft" });
    expect((await memories.get(namespace, "food-1")).value).toEqual({ likes: "pasta" });
    expect((await memories.search(namespace)).map(({ key }) => key).sort()).toEqual(["city", "food-1"]);
    expect(await memories.search(namespace, { filter: { likes: "Delft" } })).toMatchObject([{ key: "city" }]);
    expect(await memories.search(namespace, { query: "pasta", limit: 1 })).toMatchObject([{ key: "food-1" }]);
    expect(await memories.listNamespaces({ prefix: ["memories"] })).toEqual([namespace]);
    for (const key of ["city", "food-1"]) await memories.delete(namespace, key);
    expect(await memories.get(namespace, "city")).toBeNull();
  };
  return { round, close: () => memories.close() };
}

async function vectorStore(url) {
  const redisClient = await createClient({ url }).connect();
  const customSchema = [
    { name: "course", type: "tag" },
    { name: "price", type: "numeric" },
  ];
  const dishes = new FluentRedisVectorStore(embeddings, { redisClient, indexName: "dishes", customSchema });
  const documents = [
    { pageContent: "fried rice", metadata: { course: ["main"], price: 12 } },
    { pageContent: "pasta and rice salad", metadata: { course: ["side"], price: 6 } },
    { pageContent: "baked pasta", metadata: { course: ["main"], price: 15 } },
  ];
  const prices = async (text, count, filter) =>
    (await dishes.similaritySearch(text, count, filter)).map(({ metadata }) => metadata.price);
  const round = async (number) => {
    const keys = documents.map((_, at) => `doc:dishes:${number}:${at}`);
    await dishes.addDocuments(documents, { keys });
    expect(await prices("rice", 2)).toEqual([12, 6]);
    expect(await prices("pasta", 3, Tag("course").eq("main"))).toEqual([15, 12]);
    expect(await prices("pasta", 1, Num("price").lt(13).and(Tag("course").ne("side")))).toEqual([12]);
    expect(await prices("rice", 3, Text("content").match("baking"))).toEqual([15]);
    await redisClient.del(keys);
    expect(await prices("rice", 3)).toEqual([]);
  };
  return { round, close: () => redisClient.quit() };
}

const years = async (search) => (await search.sortAscending("year").return.all()).map(({ year }) => year);

async function repository(url, dataStructure) {
  const client = await createClient({ url }).connect();
  const fields = {
    artist: { type: "string" },
    title: { type: "text", sortable: true },
    year: { type: "number", sortable: true },
    genres: { type: "string[]" },
    isLive: { type: "boolean" },
    released: { type: "date" },
    studio: { type: "point" },
  };
  const albums = new Repository(new Schema(`album${dataStructure}`, fields, { dataStructure }), client);
  await albums.createIndex();
  const round = async (number) => {
    const first = {
      artist: "AC/DC & co.",
      title: "Running wild",
      year: 1980,
      genres: ["hard rock", "blues"],
      isLive: true,
    };
    const second = { artist: "Nina", title: "The wild wind", year: 1966, genres: ["jazz"], isLive: false };
    const studio = { longitude: 4.36, latitude: 52.01 };
    const saved = await albums.save(`a${number}`, { ...first, studio, released: new Date(86_400_000) });
    await albums.save(`b${number}`, second);
    const where = (field) => albums.search().where(field);
    expect(await where("artist").equals(first.artist).return.first()).toMatchObject({ ...first, studio });
    expect(await years(where("title").matches("wild"))).toEqual([1966, 1980]);
    expect(await years(where("title").matches("runs").or("genres").contains("jazz"))).toEqual([1966, 1980]);
    expect(await years(where("title").matchesExactly("wild wind"))).toEqual([1966]);
    expect(await years(where("genres").does.not.contain("hard rock").and("year").lessThan(1970))).toEqual([
      1966,
    ]);
    expect(await years(where("isLive").is.true().and("released").after(new Date(0)))).toEqual([1980]);
    expect(
      await years(where("studio").inRadius((circle) => circle.origin(4.4, 52).radius(5).kilometers)),
    ).toEqual([1980]);
    expect(await albums.search().return.maxId("year")).toBe(saved[EntityId]);
    await albums.remove(`a${number}`, `b${number}`);
    expect(await albums.search().return.count()).toBe(0);
  };
  return { round, close: () => client.quit() };
}

long(scenario)("LangGraph, LangChain's vector store, and redis-om on JSON and on hashes", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--follower-mode", "standalone"] });
  const leader = await cluster.leader();
  const url = `redis://${cluster.others(leader)[0].address}`;
  const applications = await Promise.all([
    checkpointer(url),
    store(url),
    vectorStore(url),
    repository(url, "JSON"),
    repository(url, "HASH"),
  ]);
  const shift = new Shift();
  const rounds = applications.map(() => 0);
  shift.begin(applications.length, async (at) => {
    for (; !shift.isOver; rounds[at]++) await applications[at].round(rounds[at]);
  });
  const reach = (count) =>
    until(`${count} rounds`, () => shift.problems !== "" || Math.min(...rounds) >= count);
  await reach(1);
  await leader.kill();
  await reach(Math.min(...rounds) + 3);
  await shift.end();
  await Promise.all(applications.map(({ close }) => close()));
  expect(shift.problems).toBe("");
});
