// The slowest commands, and the busiest keys and clients, of all nodes and gateways together.

import {
  type Activity,
  type ClientName,
  commandText,
  type Load,
  type NodeActivity,
  nodeActivityIn,
  type SlowEntry,
  slowestFirst,
} from "../base/activity.ts";
import { textOf as decoded } from "../base/byte-strings.ts";
import type { Clock } from "../base/clock.ts";
import { parseAddress } from "../config/parse-value.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import type { Ask } from "./cluster-poller.ts";
import { gatewayViews } from "./gateway-view.ts";
import type { NodeView } from "./node-view.ts";
import { integerOf, itemsOf, textOf } from "./reply-values.ts";

/** A client, and the process to which it is connected. Here all texts are decoded from UTF-8. */
export interface Source extends ClientName {
  /** The address of that process. */
  readonly via: string;
  readonly isGateway: boolean;
}

/** Per second. */
export type Rates = Load;

export interface ShownKey extends Rates, Source {
  readonly key: string;
  readonly database: number;
  /** The nodes and gateways on which it is among the busiest keys. `Source` is of the one with the most commands. */
  readonly placeCount: number;
}

export interface ShownClient extends Rates, Source {
  readonly user: string;
}

export type ShownSlowCommand = SlowEntry & Source;

/** A list is null if no node has given it. */
export interface ActivityView {
  readonly keys: readonly ShownKey[] | null;
  readonly clients: readonly ShownClient[] | null;
  readonly slowCommands: readonly ShownSlowCommand[] | null;
  /** The addresses of the nodes and gateways whose keys and clients are missing. */
  readonly missing: readonly string[];
}

export interface ActivityPollerOptions {
  /** It has to wait for `answerMsMax`. */
  readonly ask: Ask;
  readonly clock: Clock;
}

/** How long a node may take to answer. */
export const answerMsMax = 3500;
const shownMax = 10;
const activityQuestion = ["RAFT.ACTIVITY"];
const slowQuestion = ["SLOWLOG", "GET", "50"];
/** A node of an older version, or one that denies the user a command, would count an error for each poll. */
const refusedForMs = 60_000;

/** The sample of one process. */
interface Place extends Pick<Source, "isGateway" | "via"> {
  readonly activity: Activity;
}

/** Asks all nodes for a sample and their slow logs, and merges the answers. */
export class ActivityPoller {
  readonly #options: ActivityPollerOptions;
  /** By address and command: when the node has last answered it with an error. */
  readonly #refusedMs = new Map<string, number>();

  constructor(options: ActivityPollerOptions) {
    this.#options = options;
  }

  /** Takes a second if any node answers. `nodes` are those of all shards. Never fails. */
  async poll(nodes: readonly NodeView[]): Promise<ActivityView> {
    const answers = await Promise.all(
      nodes.map(async ({ address, problem }) => {
        if (problem !== null) return { address, sample: null, log: null };
        const sample = nodeActivityIn(textOf(await this.#ask(address, activityQuestion)));
        return { address, sample, log: await this.#ask(address, slowQuestion) };
      }),
    );
    const places = placesOf(answers);
    const gateways = gatewayViews(nodes).map(({ address }) => address);
    const ofNodes = answers.flatMap(({ address, log }) => slowCommandsIn(log, address, new Set(gateways)));
    const slow = slowestFirst(withGatewayEntries(ofNodes, places), this.#options.clock.wallMs());
    const sampled = new Set(places.map(({ via }) => via));
    return {
      keys: places.length === 0 ? null : busiestKeys(places),
      clients: places.length === 0 ? null : busiestClients(places),
      slowCommands: answers.some(({ log }) => log?.kind === "array") ? slow.slice(0, shownMax) : null,
      missing: [...nodes.map(({ address }) => address), ...gateways].filter((each) => !sampled.has(each)),
    };
  }

  async #ask(node: string, args: readonly string[]): Promise<ReplyValue | null> {
    const { ask, clock } = this.#options;
    const address = parseAddress(node, null);
    const name = `${node} ${args[0]}`;
    if (address === null || clock.monotonicMs() - (this.#refusedMs.get(name) ?? -Infinity) < refusedForMs)
      return null;
    const reply = await ask(address, args);
    if (reply.kind === "error") this.#refusedMs.set(name, clock.monotonicMs());
    return reply.kind === "unreachable" ? null : reply;
  }
}

/** Says whose keys and clients the lists lack; "" if they are complete or absent. */
export function missingText({ keys, missing }: ActivityView): string {
  if (keys === null || missing.length === 0) return "";
  const more = missing.length > 3 ? ` and ${missing.length - 3} more` : "";
  return `Without the keys and clients of ${missing.slice(0, 3).join(", ")}${more}: no answer, or a version before 0.19.`;
}

/** A gateway that has just changed its node may be in the answers of two. */
function placesOf(
  answers: readonly { readonly address: string; readonly sample: NodeActivity | null }[],
): readonly Place[] {
  const places = new Map<string, Place>();
  for (const { address, sample } of answers) {
    if (sample === null) continue;
    places.set(address, { via: address, isGateway: false, activity: sample.own });
    for (const { activity, address: via, id } of sample.gateways)
      if (activity !== null) places.set(id, { via, isGateway: true, activity });
  }
  return [...places.values()];
}

function sourceOf({ address, name }: ClientName, { isGateway, via }: Omit<Place, "activity">): Source {
  return { address, name: decoded(name), via, isGateway };
}

function ratesOf({ bytes, commands, micros }: Load, { activity: { ms } }: Place): Rates {
  return { commands: (commands * 1000) / ms, micros: (micros * 1000) / ms, bytes: (bytes * 1000) / ms };
}

function busiestFirst(a: Rates, b: Rates): number {
  return b.commands - a.commands;
}

function busiestClients(places: readonly Place[]): readonly ShownClient[] {
  return places
    .flatMap((place) =>
      place.activity.clients.map((client) => ({
        ...sourceOf(client, place),
        ...ratesOf(client, place),
        user: decoded(client.user),
      })),
    )
    .sort(busiestFirst)
    .slice(0, shownMax);
}

function busiestKeys(places: readonly Place[]): readonly ShownKey[] {
  const uses = places.flatMap((place) =>
    place.activity.keys.map((each) => ({ ...each, ...sourceOf(each, place), ...ratesOf(each, place) })),
  );
  const byKey = Map.groupBy(uses.sort(busiestFirst), ({ database, key }) => `${database} ${key}`);
  return Array.from(byKey.values(), (same): ShownKey => {
    const sum = (figure: keyof Rates): number => same.reduce((total, use) => total + use[figure], 0);
    const rates = { commands: sum("commands"), micros: sum("micros"), bytes: sum("bytes") };
    return { ...same[0]!, ...rates, key: decoded(same[0]!.key), placeCount: same.length };
  })
    .sort(busiestFirst)
    .slice(0, shownMax);
}

/** A node logs the command of a gateway's client under the gateway's address. */
function slowCommandsIn(
  log: ReplyValue | null,
  node: string,
  gateways: ReadonlySet<string>,
): ShownSlowCommand[] {
  return itemsOf(log).flatMap((item) => {
    const [, at, micros, args, client, name] = itemsOf(item);
    const words = itemsOf(args).map(textOf);
    if (isPoll(words)) return [];
    const address = textOf(client);
    const source = gateways.has(address)
      ? { address: "", name: "", via: address, isGateway: true }
      : sourceOf({ address, name: textOf(name) }, { via: node, isGateway: false });
    const command = decoded(commandText(words));
    return Object.assign(source, { atSeconds: integerOf(at), micros: integerOf(micros), command });
  });
}

/** A gateway's entry, which names the client, takes the place of the node's entry for the same call. */
function withGatewayEntries(
  ofNodes: readonly ShownSlowCommand[],
  places: readonly Place[],
): readonly ShownSlowCommand[] {
  const rest = [...ofNodes];
  const ofGateways = places.flatMap((place) =>
    place.activity.slowCommands.map((entry) => ({
      ...entry,
      ...sourceOf(entry, place),
      command: decoded(entry.command),
    })),
  );
  for (const { atSeconds, command, micros, via } of ofGateways) {
    const [same] = rest
      .filter(
        (each) => each.via === via && each.command === command && Math.abs(each.atSeconds - atSeconds) <= 2,
      )
      .sort((a, b) => Math.abs(a.micros - micros) - Math.abs(b.micros - micros));
    if (same !== undefined) rest.splice(rest.indexOf(same), 1);
  }
  return [...ofGateways, ...rest];
}

const polls =
  /^(AUTH |RAFT\.PEER |RAFT\.ACTIVITY$|INFO (workload_history$|server clients memory )|CONFIG GET \*$|CLUSTER (SHARDS|GETSLOTMIGRATIONS)$|SLOWLOG GET 50$)/;

/** Whether it is a poll of the console or of `vlot top`, or a login. On a busy machine these are slow too, and would hide the cause. */
function isPoll(words: readonly string[]): boolean {
  return polls.test(words.join(" "));
}
