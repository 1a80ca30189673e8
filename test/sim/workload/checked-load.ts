// Clients at work in a virtual world on all families of objects that the checker has a model of, and their histories held
// against these models: invariants 13 to 17. Work goes in chapters, each with objects of its own, so that histories stay
// short enough to be judged however many outcomes are unknown.

import { assert } from "../../../src/base/assert.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { unjudged } from "../../workload/conversation.ts";
import type { Random } from "../../../src/base/random.ts";
import { familiesOf } from "../../workload/families/chapter-families.ts";
import type { WallTimes } from "../../workload/wall-times.ts";
import type { LoadFamily } from "../../workload/family.ts";
import { type Step, verdictOf } from "../../workload/step.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import type { Workload, WorkloadCounts } from "../workload.ts";
import { type Ending, LoadSession } from "./load-session.ts";
import { SendingOrder } from "./sending-order.ts";
import { TalkSession, type Topic } from "./talk-session.ts";
import { VirtualWallTimes } from "./virtual-wall-times.ts";

const chapterStepsMax = 600;
const impatientMs = 300;
const attemptsMax = 5;
const lookEveryMs = 50;
/** Orders the calls and returns of one instant as they happened; far below a step of the world's time. */
const tickMs = 1e-7;

/** A script that is not known yet, a transaction begun on a node that does not lead, a group that nobody has made. */
const usualErrors: ReadonlySet<string> = new Set(["-NOSCRIPT", "-EXECABORT", "-NOGROUP"]);

/** Makes what one chapter works on. */
export type ChapterMaker = (chapter: number, random: Random, wallTimes: WallTimes) => LoadFamily[];

/** For a load whose clients keep one connection each, and never give up. */
export interface LastingConnections {
  connect(): VirtualClient;
  /** Sees how each command of the load ends. */
  ended(step: Step, ending: Ending): void;
  /** Sends one command, and lets time pass until it is answered. */
  call(args: readonly string[]): ReplyValue;
}

function usualChapterIn(world: VirtualWorld): ChapterMaker {
  return (chapter, random, wallTimes) => {
    const isWatchExact = world.running.some(
      ({ process }) => process?.node.keyspace?.rules.recordsRemovedKeys,
    );
    return familiesOf(chapter, random, { wallTimes, isWatchExact });
  };
}

export class CheckedLoad implements Workload {
  /** Answers by their code, `-MOVED` and so on, but for those with which its clients reckon. */
  readonly errors = new Map<string, number>();
  readonly #world: VirtualWorld;
  readonly #wallTimes: VirtualWallTimes;
  readonly #random: SeededRandom;
  readonly #sessions: readonly LoadSession[];
  /** Clients that need a connection for themselves. */
  readonly #talks: readonly TalkSession[];
  /** Once the others have stopped, ends the waiting of those who wait for ever. */
  readonly #reliever: LoadSession;
  readonly #makeChapter: ChapterMaker;
  readonly #lasting: LastingConnections | undefined;
  readonly #families: LoadFamily[] = [];
  readonly #order = new SendingOrder();
  #chapter: readonly LoadFamily[] = [];
  #chapters = 0;
  #stepsLeft = 0;
  #ticks = 0;
  #sent = 0;
  #acknowledged = 0;
  #unknown = 0;
  #undecided = 0;

  constructor(
    world: VirtualWorld,
    clients: number,
    makeChapter: ChapterMaker = usualChapterIn(world),
    lasting?: LastingConnections,
  ) {
    this.#lasting = lasting;
    this.#world = world;
    this.#makeChapter = makeChapter;
    this.#wallTimes = new VirtualWallTimes(world);
    this.#random = new SeededRandom(world.random.uint32());
    const newSession = (number: number, nextStep: (random: SeededRandom) => Step): LoadSession => {
      const random = new SeededRandom(world.random.uint32());
      return new LoadSession({
        number,
        world,
        random,
        connection: lasting?.connect(),
        patienceMs: number % 2 === 0 ? impatientMs : Infinity,
        nextStep: () => nextStep(random),
        now: () => this.#now(),
        ended: (step, ending) => this.#ended(step, ending),
      });
    };
    this.#sessions = Array.from({ length: clients }, (_, number) =>
      newSession(number, (random) => this.#nextStep(number, random)),
    );
    this.#talks = Array.from({ length: clients + 1 }, (_, at) => {
      const number = clients + at;
      const random = new SeededRandom(world.random.uint32());
      return new TalkSession({
        number,
        world,
        random,
        connection: lasting?.connect(),
        nextTopic: () => this.#nextTopic(number, random),
        now: () => this.#now(),
        ended: (step, ending) => this.#ended(step, ending),
      });
    });
    const reliever = 2 * clients + 1;
    this.#reliever = newSession(reliever, (random) => this.#relief(reliever, random));
  }

  start(): void {
    for (const session of this.#sessions) session.start();
    for (const talk of this.#talks) talk.start();
  }

  stop(): void {
    for (const session of this.#sessions) session.stop();
    for (const talk of this.#talks) talk.stop();
    this.#relieveAll();
  }

  /** Whoever still waits gets what he waits for, or he waits in vain: then something will be open for ever. */
  #relieveAll(): void {
    this.#reliever.start();
    const look = (): void => {
      if (this.#talks.some(({ openCount }) => openCount > 0)) this.#world.time.after(lookEveryMs, look);
      else this.#reliever.stop();
    };
    look();
  }

  /** Sends no more, lets time pass until all that was sent is answered and the cluster is at rest, and checks. */
  finish(): void {
    this.stop();
    this.#world.runUntil("every command is answered", () => this.openCount === 0);
    // Who has just given up has yet to be missed.
    this.#world.run(200);
    this.#world.settle();
    this.check();
  }

  get openCount(): number {
    const all = [...this.#sessions, ...this.#talks, this.#reliever];
    return all.reduce((sum, { openCount }) => sum + openCount, 0);
  }

  get counts(): WorkloadCounts {
    return {
      sent: this.#sent,
      acknowledged: this.#acknowledged,
      unknown: this.#unknown,
      undecided: this.#undecided,
    };
  }

  check(): void {
    this.#checkNobodyWaits();
    for (const family of this.#families) this.#readAll(family);
    for (const family of this.#families) {
      const result = family.check();
      if (result.kind === "violation")
        throw new Error(`13. the history of ${result.partition} has no order\n${result.explanation}`);
      if (result.kind === "undecided") this.#undecided++;
    }
  }

  /** All clients have their answers or are gone: what comes now must go to nobody. */
  #checkNobodyWaits(): void {
    for (const { name, process } of this.#world.running) {
      const count = process?.node.member?.replica.stateMachine.keyspace.waiters.count ?? 0;
      assert(count === 0, `nobody waits at ${name} for what nobody would read, but ${count} do`);
    }
  }

  #now(): number {
    return this.#world.time.nowMs + ++this.#ticks * tickMs;
  }

  #nextStep(client: number, random: SeededRandom): Step {
    const family = this.#nextFamily(random);
    return family.plan(random.below(family.objects), this.#nextToken(client));
  }

  #nextTopic(client: number, random: SeededRandom): Topic {
    for (;;) {
      const family = this.#nextFamily(random);
      const object = random.below(family.objects);
      const conversation = family.converse(object, this.#nextToken(client));
      if (conversation !== null) return { conversation, relieve: (token) => family.relieve(object, token) };
    }
  }

  /** Something that one of those who wait for ever may wait for; any command when nobody does. */
  #relief(client: number, random: SeededRandom): Step {
    const open = this.#talks.filter(({ openCount }) => openCount > 0);
    const talk = open[random.below(Math.max(1, open.length))];
    return talk?.topic?.relieve(this.#nextToken(client)) ?? unjudged("PING");
  }

  #nextFamily(random: SeededRandom): LoadFamily {
    if (this.#stepsLeft === 0) this.#beginChapter();
    this.#stepsLeft--;
    return this.#chapter[random.below(this.#chapter.length)] as LoadFamily;
  }

  #nextToken(client: number): string {
    return `${client}.${++this.#sent}`;
  }

  #beginChapter(): void {
    this.#chapter = this.#makeChapter(this.#chapters++, this.#random, this.#wallTimes);
    this.#families.push(...this.#chapter);
    this.#stepsLeft = chapterStepsMax;
  }

  #ended(step: Step, ending: Ending): void {
    const { args, isWrite } = step;
    this.#lasting?.ended(step, ending);
    if (ending.kind === "answered") {
      if (isWrite) this.#acknowledged++;
      if (args[0] === "APPEND") this.#order.acknowledged(args[2] as string);
      return;
    }
    if (ending.kind === "unknown") this.#unknown++;
    if (ending.text === "") return;
    const code = ending.text.split(" ", 1)[0] as string;
    if (!usualErrors.has(code)) this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
  }

  /** Reads every object once more: what was acknowledged is there in the end (14), and nothing else (15). */
  #readAll(family: LoadFamily): void {
    for (let object = 0; object < family.objects; object++) {
      const reply = this.#readOne(() => family.read(object));
      if (family.name === "list" && reply.kind === "bulk") this.#order.check(reply.text);
    }
  }

  #readOne(read: () => Step): ReplyValue {
    const world = this.#world;
    let target = world.leader?.name ?? "n1";
    for (let attempt = 1; ; attempt++) {
      const step = read();
      const open = step.sent(this.#sessions.length, this.#now());
      const reply = this.#lasting?.call(step.args) ?? world.tryCall(target, step.args);
      if (reply !== null && open.answered(reply, this.#now())) return reply;
      if (reply !== null && isBeyondReach(reply)) {
        open.refused();
        return reply;
      }
      assert(
        (reply === null || verdictOf(reply) === "refused") && attempt < attemptsMax,
        `${step.args.join(" ")} to be answered in the end, not with ${reply === null ? "nothing" : textOf(reply)}`,
      );
      open.refused();
      const address = reply === null ? undefined : /^-MOVED \d+ (\w+):/.exec(textOf(reply))?.[1];
      // A transfer that was asked for earlier may still come about.
      if (address === undefined) world.settle();
      target = world.network.machineAt(address ?? "") || (world.leader?.name ?? "n1");
    }
  }
}

/** The object is of a sort that the cluster does not know before its upgrade, or nobody ever came to make it. */
function isBeyondReach(reply: ReplyValue): boolean {
  return reply.kind === "error" && /^NOGROUP |needs feature level/.test(reply.text);
}
