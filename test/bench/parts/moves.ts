// What clients notice when a million keys move from one shard to another: errors, the longest wait for a key that moves, and how much of their
// throughput those keep that stay.

import { keySlot } from "../../../src/base/key-slot.ts";
import { slotCount } from "../../../src/shard-state/slots.ts";
import { fill, keyName } from "./fill.ts";
import type { Build } from "./servers.ts";
import { newPlace, remove } from "./servers.ts";
import type { Options, Report } from "./options.ts";
import { type RoutedFigures, RoutedLoad } from "./routed-load.ts";
import { movesEnded, moveSlots, startShards } from "./shards.ts";
import { count, digits, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const movedKeysMax = 1_000_000;
const valueBytes = 100;
const clients = 50;
/** Clients draw from so many keys of each kind. */
const sampleMax = 100_000;
const beforeMs = 5000;
const movedSlots = slotCount / 2;
/** The shard that gets them has the last quarter before, so that both have clients all the time. */
const ownFrom = (slotCount / 4) * 3;

/** What must hold. */
const limits = { seconds: 30, longestMs: 100, keptThroughput: 0.7 } as const;

interface Figures {
  readonly seconds: number;
  readonly moving: RoutedFigures;
  readonly staying: RoutedFigures;
  /** Throughput on slots that stay, at either shard, during the move to before it. */
  readonly keptThroughput: number;
  readonly longestBeforeMs: number;
  /** Of both shards, for each key that has moved; that of clients is in it. */
  readonly cpuUs: number;
}

/** Half of the slots of a shard go to another one, while half of the clients use keys of theirs. */
export async function moves({ builds, keysMax, alone }: Options): Promise<Report> {
  const keys = Math.min(movedKeysMax, keysMax);
  const rows: string[][] = [];
  const figures: Record<string, unknown> = {};
  let areKept = true;
  for (const build of builds) {
    await alone(async () => {
      const found = await measured(build, keys);
      const { seconds, moving, staying, keptThroughput, longestBeforeMs, cpuUs } = found;
      const errors = [...moving.errors, ...staying.errors];
      const isKept =
        errors.length === 0 &&
        seconds <= limits.seconds &&
        moving.longestMs <= limits.longestMs &&
        keptThroughput >= limits.keptThroughput;
      areKept &&= isKept;
      figures[build.name] = { ...found, errors: Object.fromEntries(errors) };
      rows.push([
        `${isKept ? "" : "MISSED "}${build.name}`,
        `${digits(seconds)} s`,
        `${digits(moving.longestMs)} ms`,
        `${digits(staying.longestMs)} ms (${digits(longestBeforeMs)} before)`,
        digits(keptThroughput),
        `${digits(cpuUs)} us`,
        errors.map(([text, times]) => `${times} x ${text}`).join(", ") || "none",
      ]);
    });
  }
  const headings = [
    "",
    "time",
    "longest wait, moving",
    "staying",
    "throughput kept",
    "processor, a key",
    "errors",
  ];
  return {
    title: `${count(keys)} keys of ${valueBytes} bytes move between two shards of one node, ${clients} clients read and write`,
    text: table(headings, rows),
    figures,
    areKept,
  };
}

async function measured(build: Build, keys: number): Promise<Figures> {
  const place = newPlace();
  const [from, to] = await startShards(place, build, 2);
  if (from === undefined || to === undefined) throw new Error("two shards");
  await fill(from.port, { keys: 2 * keys, valueBytes });
  const sample = Array.from({ length: Math.min(2 * keys, 2 * sampleMax) }, (_, at) => keyName(at));
  const isMoving = (key: string): boolean => keySlot(key) < movedSlots;
  await moveSlots(from, to, [ownFrom, slotCount - 1]);
  await movesEnded(from);
  const ownerOf = (slot: number): number => (slot < ownFrom ? from : to).port;
  const options = { ports: [from.port, to.port], ownerOf, clients: clients / 2, valueBytes };
  const moving = await RoutedLoad.start({ ...options, keys: sample.filter(isMoving) });
  const staying = await RoutedLoad.start({ ...options, keys: sample.filter((key) => !isMoving(key)) });
  // Until its code is compiled.
  await Bun.sleep(beforeMs);
  moving.take();
  staying.take();
  await Bun.sleep(beforeMs);
  moving.take();
  const before = staying.take();
  const cpuUs = (): number => cpuUsOf(from.pid) + cpuUsOf(to.pid);
  const [startedMs, startedCpuUs] = [performance.now(), cpuUs()];
  await moveSlots(from, to, [0, movedSlots - 1]);
  const seconds = (performance.now() - startedMs) / 1000;
  await movesEnded(from);
  const found = {
    seconds,
    moving: moving.take(),
    staying: staying.take(),
    longestBeforeMs: before.longestMs,
    cpuUs: (cpuUs() - startedCpuUs) / keys,
  };
  await Promise.all([moving.stop(), staying.stop()]);
  await remove(place);
  return { ...found, keptThroughput: found.staying.perSecond / before.perSecond };
}
