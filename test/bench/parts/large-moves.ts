// How long clients wait when one large slot moves while they write to it: a slot with one huge collection of each type, and one with
// many small keys.

import { keySlot } from "../../../src/base/key-slot.ts";
import type { Random } from "../../../src/base/random.ts";
import { RespClient } from "../../support/resp-client.ts";
import type { Options, Report } from "./options.ts";
import { type RoutedFigures, RoutedLoad } from "./routed-load.ts";
import { type Build, newPlace, remove } from "./servers.ts";
import { movesEnded, moveSlots, startShards } from "./shards.ts";
import { count, digits, table } from "./table.ts";

const elementsMax = 1_000_000;
const longestMsMax = 200;
const clients = 20;
const beforeMs = 2000;
const batch = 2000;
const key = "{large}";
const value = "x".repeat(20);

/** The command that adds or changes element `at`. */
const loads: Readonly<Record<string, (at: number) => readonly string[]>> = {
  hash: (at) => ["HSET", key, `field:${at}`, value],
  set: (at) => ["SADD", key, `member:${at}`],
  "sorted set": (at) => ["ZINCRBY", key, String(at), `member:${at}`],
  list: (at) => ["RPUSH", key, `element:${at}`],
  stream: (at) => ["XADD", key, "*", "field", String(at)],
  "small keys": (at) => ["SET", `${key}:${at}`, value],
};

interface Figures {
  readonly seconds: number;
  readonly before: RoutedFigures;
  readonly moving: RoutedFigures;
  /** Clients of other slots, of both shards. */
  readonly staying: RoutedFigures;
}

/** One slot with a million elements goes to another shard. */
export async function largeMoves({ builds, keysMax, alone }: Options): Promise<Report> {
  const elements = Math.min(elementsMax, keysMax);
  const rows: string[][] = [];
  const figures: Record<string, unknown> = {};
  let areKept = true;
  for (const build of builds)
    for (const [name, write] of Object.entries(loads))
      await alone(async () => {
        const found = await measured(build, elements, write);
        const { seconds, before, moving, staying } = found;
        const errors = [...moving.errors, ...staying.errors];
        const isKept = errors.length === 0 && Math.max(moving.longestMs, staying.longestMs) <= longestMsMax;
        areKept &&= isKept;
        figures[`${build.name}, ${name}`] = { ...found, errors: Object.fromEntries(errors) };
        rows.push([
          `${isKept ? "" : "MISSED "}${build.name}, ${name}`,
          `${digits(seconds)} s`,
          `${digits(moving.longestMs)} ms (${digits(before.longestMs)} before)`,
          `${digits(staying.longestMs)} ms`,
          count(Math.round(moving.perSecond)),
          errors.map(([text, times]) => `${times} x ${text}`).join(", ") || "none",
        ]);
      });
  return {
    title: `A slot with ${count(elements)} elements moves between two shards of one node, ${clients} clients write to it`,
    text: table(["", "time", "longest wait, moving", "staying", "writes/s", "errors"], rows),
    figures,
    areKept,
  };
}

async function measured(
  build: Build,
  elements: number,
  write: (at: number) => readonly string[],
): Promise<Figures> {
  const place = newPlace();
  const [from, to] = await startShards(place, build, 2);
  if (from === undefined || to === undefined) throw new Error("two shards");
  const others = ["at-source", "at-target"] as const;
  const targetSlot = keySlot(others[1]);
  await moveSlots(from, to, [targetSlot, targetSlot]);
  const client = await RespClient.connect(from.port, { timeoutMs: 60_000 });
  for (let first = 0; first < elements; first += batch)
    await client.pipeline(
      Array.from({ length: Math.min(batch, elements - first) }, (_, at) => write(first + at)),
    );
  client.close();
  const ownerOf = (slot: number): number => (slot === targetSlot ? to : from).port;
  const options = { ports: [from.port, to.port], ownerOf, valueBytes: value.length };
  // Half of the writes add an element.
  const requestFor = (_key: string, random: Random): readonly string[] => write(random.below(2 * elements));
  const moving = await RoutedLoad.start({ ...options, clients, keys: [key], requestFor });
  const staying = await RoutedLoad.start({
    ...options,
    clients: 4,
    keys: others,
    requestFor: (name) => ["INCR", name],
  });
  await Bun.sleep(beforeMs);
  const before = moving.take();
  staying.take();
  const startedMs = performance.now();
  await moveSlots(from, to, [keySlot(key), keySlot(key)]);
  const seconds = (performance.now() - startedMs) / 1000;
  await movesEnded(from);
  const found = { seconds, before, moving: moving.take(), staying: staying.take() };
  await Promise.all([moving.stop(), staying.stop()]);
  await remove(place);
  return found;
}
