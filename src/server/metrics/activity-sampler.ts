// Finds the busiest keys and clients of this process, for RAFT.ACTIVITY. Commands come here only during a sample (traffic.ts). A command
// counts in the process to which its client is connected, so the samples of all nodes and gateways can be added up.

import {
  type Activity,
  type BusyClient,
  type BusyKey,
  type ClientName,
  listedMax,
  sampleMs,
  textBytesMax,
} from "../../base/activity.ts";
import { shortened } from "../../base/byte-strings.ts";
import type { Clock } from "../../base/clock.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { Heaviest, type Weighed } from "./heaviest.ts";
import type { MeasuredCall } from "./used-keys.ts";

export interface SampledClient extends ClientName {
  readonly id: number;
  readonly user: string;
}

/** Of one key or client. */
interface Sums {
  micros: number;
  bytes: number;
  client: SampledClient | null;
  /** For a key: the lead of `client` in a majority vote (Boyer and Moore). For a client: its data commands. */
  count: number;
}

interface Sample {
  /** By `database key`. */
  readonly keys: Heaviest<Sums>;
  /** By id. */
  readonly clients: Heaviest<Sums>;
  readonly waiting: ((activity: Activity) => void)[];
}

/** A client with fewer commands and none on data is not listed: that is how monitoring tools look. */
const otherCommandsMin = 10;

/** One for each server. */
export class ActivitySampler {
  readonly #clock: Clock;
  readonly #switched: () => void;
  #sample: Sample | null = null;

  /** `switched` is called when `isActive` has changed. */
  constructor(clock: Clock, switched: () => void) {
    this.#clock = clock;
    this.#switched = switched;
  }

  get isActive(): boolean {
    return this.#sample !== null;
  }

  /** `done` gets the sample that is running, or else a new one. */
  sample(done: (activity: Activity) => void): void {
    if (this.#sample !== null) return void this.#sample.waiting.push(done);
    const sample = { keys: new Heaviest(noSums), clients: new Heaviest(noSums), waiting: [done] };
    const startMs = this.#clock.monotonicMs();
    this.#sample = sample;
    this.#switched();
    this.#clock.after(sampleMs, () => {
      this.#sample = null;
      this.#switched();
      const ms = Math.max(1, Math.round(this.#clock.monotonicMs() - startMs));
      const activity = { ms, keys: busiestKeys(sample), clients: busiestClients(sample), slowCommands: [] };
      for (const each of sample.waiting) each(activity);
    });
  }

  /** A command of `client` has been answered. Its keys share its costs equally. */
  record(client: SampledClient, { bytes, call, micros }: MeasuredCall, keys: readonly NamedKey[]): void {
    const own = this.#addCommand(client, micros, bytes);
    if (call.command.scope === "data") own.count++;
    for (const { dbIndex, key } of keys) {
      const sums = this.#sample!.keys.add(`${dbIndex} ${shortened(key, textBytesMax)}`, 1);
      sums.micros += micros / keys.length;
      sums.bytes += bytes / keys.length;
      if (sums.count === 0) sums.client = client;
      sums.count += sums.client === client ? 1 : -1;
    }
  }

  /** A command of `client` has been refused. */
  refused(client: SampledClient): void {
    this.#addCommand(client, 0, 0);
  }

  #addCommand(client: SampledClient, micros: number, bytes: number): Sums {
    const sums = this.#sample!.clients.add(String(client.id), 1);
    sums.client = client;
    sums.micros += micros;
    sums.bytes += bytes;
    return sums;
  }
}

function noSums(): Sums {
  return { micros: 0, bytes: 0, client: null, count: 0 };
}

function busiestKeys({ keys }: Sample): readonly BusyKey[] {
  return keys.ranked().slice(0, listedMax.keys).map(busyKeyOf);
}

function busyKeyOf({ detail, name, weight }: Weighed<Sums>): BusyKey {
  return {
    key: name.slice(name.indexOf(" ") + 1),
    database: Number.parseInt(name, 10),
    ...usageOf(detail, weight),
  };
}

function busiestClients({ clients }: Sample): readonly BusyClient[] {
  return clients
    .ranked()
    .filter(({ detail, weight }) => detail.count > 0 || weight >= otherCommandsMin)
    .slice(0, listedMax.clients)
    .map(busyClientOf);
}

function busyClientOf({ detail, weight }: Weighed<Sums>): BusyClient {
  return { ...usageOf(detail, weight), user: shortened(detail.client!.user, textBytesMax) };
}

function usageOf({ bytes, client, micros }: Sums, commands: number): Omit<BusyClient, "user"> {
  const { address, name } = client!;
  return {
    address,
    name: shortened(name, textBytesMax),
    commands,
    micros: Math.round(micros),
    bytes: Math.round(bytes),
  };
}
