// `vlot restart`: a rolling restart of all nodes of all shards, and so an upgrade. next-step.ts has its rules, and server/restart is the
// nodes' side. Each node completes its own restart, so the command can be interrupted at any time.

import type { Environment } from "../../base/environment.ts";
import { randomHex } from "../../base/random.ts";
import { usageError } from "../../config/config-error.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { NodeLinks } from "../../engine/ports/restart-links.ts";
import { textOf } from "../../health/reply-values.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { systemRandom } from "../../platform/system-random.ts";
import { secondsFlag } from "../flags.ts";
import { reachedCluster } from "../polled-cluster.ts";
import { Progress } from "../progress.ts";
import { pause } from "../retries.ts";
import { counted, printable } from "../terminal.ts";
import { finalize } from "./finalize.ts";
import { linkConflict, type LinkedNode } from "./link-conflicts.ts";
import { addressesOf, nextStep, type RestartRun, type RestartStep } from "./next-step.ts";
import { failureAt, RestartCalls } from "./restart-calls.ts";
import { failureIn, type SurveyedNode, Surveyor } from "./survey.ts";

const about = `Restarts all nodes of all shards, one at a time and leaders last, each with the executable and the configuration files that are now
on its disk. Flags and environment variables stay as they are. First every node checks that it would start, and link with the others.
A node is stopped only while all others are ready. The feature level rises only at the end. If interrupted, run the command again.
  --hold       keep the feature level, so that you can go back to the old version, until --finalize
  --finalize   restart nothing, and let the feature level rise; this cannot be undone
  --timeout    how long to wait for a node that is not ready; the time in which it loads its data does not count
  --force      also restart a shard with fewer than three voters, which is unavailable meanwhile`;

const pauseMs = 200;
/** A wait that takes longer gets a line in the output. */
const quietWaitMs = 5000;

/** Exit status 0 when all nodes have been restarted and are ready, else 1. */
export async function restart(args: readonly string[], env: Environment): Promise<number> {
  const own = { hold: "--hold", finalize: "--finalize", timeout: "--timeout 60s", force: "--force" };
  const cluster = await reachedCluster(
    { name: "restart", flags: own, about, readsSettings: false },
    args,
    env,
  );
  if (cluster === null) return 0;
  const { flags, login, start } = cluster;
  const timeoutSeconds = secondsFlag("timeout", flags.get("timeout") ?? "60", 1, 86_400);
  const [isHeld, isForced] = [flags.has("hold"), flags.has("force")];
  if (isHeld && flags.has("finalize")) throw usageError("give either --hold or --finalize", "CONFLICT");
  const [surveyor, calls] = [new Surveyor(formatAddress(start), login), new RestartCalls(login)];
  const failure = flags.has("finalize")
    ? await finalize(surveyor, calls, timeoutSeconds)
    : await new RollingRestart({ surveyor, calls, timeoutSeconds, isHeld, isForced }).run();
  if (failure === null) return 0;
  console.error(`vlot restart: ${failure}`);
  return 1;
}

interface RollingRestartOptions {
  readonly surveyor: Surveyor;
  readonly calls: RestartCalls;
  readonly isHeld: boolean;
  readonly timeoutSeconds: number;
  readonly isForced: boolean;
}

/** Its steps resolve to why the command has to stop, or to null. */
class RollingRestart implements RestartRun {
  readonly id = randomHex(systemRandom(), 16);
  readonly isForced: boolean;
  readonly checked = new Map<string, string>();
  readonly begun = new Map<string, string>();
  readonly held: Set<string> | null;
  memberCount = 0;
  readonly #options: RollingRestartOptions;
  readonly #progress = new Progress(false);
  /** The last restart, until its nodes are ready. */
  #current: { readonly nodes: readonly SurveyedNode[]; readonly sinceMs: number } | null = null;
  /** By address, the version that the check has found on the disk. */
  readonly #versions = new Map<string, string>();
  readonly #links = new Map<string, LinkedNode>();
  #steppedAtMs = systemClock.monotonicMs();
  /** Since the last step that was no wait, without the time in which a node was loading. */
  #waitedMs = 0;
  #toldAtMs = this.#steppedAtMs;
  #toldWait = "";

  constructor(options: RollingRestartOptions) {
    this.#options = options;
    this.isForced = options.isForced;
    this.held = options.isHeld ? new Set() : null;
  }

  get #summary(): string {
    if (this.begun.size === 0) return "No node was restarted.";
    return `${this.begun.size} of ${counted(this.memberCount, "node was", "nodes were")} restarted: ${[...this.begun.keys()].join(", ")}. Fix the cause, and run vlot restart${this.held === null ? "" : " --hold"} again.`;
  }

  async run(): Promise<string | null> {
    for (;;) {
      const nodes = await this.#options.surveyor.survey();
      const step = nextStep(nodes, this);
      const failure = await this.#take(step, nodes);
      if (failure !== null) this.#progress.clear();
      if (failure !== null || step.kind === "done") return failure && `${failure}\n${this.#summary}`;
    }
  }

  async #take(step: RestartStep, all: readonly SurveyedNode[]): Promise<string | null> {
    if (step.kind === "refuse") return step.reason;
    if (step.kind === "wait") return this.#wait(step, all);
    if (step.kind === "hold") return this.#hold(step.node, all);
    const failure =
      step.kind === "check"
        ? await this.#check(step.nodes)
        : (this.#endCurrent(all) ??
          (await (step.kind === "done" ? this.#finish(all) : this.#begin(step.nodes, all))));
    this.#steppedAtMs = this.#toldAtMs = systemClock.monotonicMs();
    this.#waitedMs = 0;
    this.#toldWait = "";
    return failure;
  }

  async #wait(step: RestartStep & { kind: "wait" }, all: readonly SurveyedNode[]): Promise<string | null> {
    const { subject, reason, isLoading } = step;
    const { timeoutSeconds } = this.#options;
    const nowMs = systemClock.monotonicMs();
    if (isLoading !== true) this.#waitedMs += nowMs - this.#steppedAtMs;
    this.#steppedAtMs = nowMs;
    const waitedMs = this.#waitedMs;
    // The address may be wrong, or an interrupted run may be restarting that node.
    const isUnknown = this.checked.size === 0 && all.length === 1 && all[0]?.status === null;
    if (isUnknown && waitedMs >= Math.min(quietWaitMs, timeoutSeconds * 1000)) return `${subject}: ${reason}`;
    if (waitedMs >= timeoutSeconds * 1000)
      return (
        `gave up waiting for ${subject} after ${timeoutSeconds} s: ${reason}\n` +
        "No other node is stopped meanwhile, because the majority may need it. See that node's log and vlot doctor; remove a node that is gone for good."
      );
    const text = `Waiting for ${subject}: ${reason}`;
    if (nowMs - this.#toldAtMs >= quietWaitMs && text !== this.#toldWait) {
      this.#print(text);
      [this.#toldAtMs, this.#toldWait] = [nowMs, text];
    } else if (text !== this.#toldWait) this.#progress.showText(printable(text));
    await pause(pauseMs);
    return null;
  }

  async #check(nodes: readonly SurveyedNode[]): Promise<string | null> {
    this.#print(`Checking the executable and the configuration of ${counted(nodes.length, "node", "nodes")}`);
    const failure = await this.#options.calls.askAll(
      nodes,
      ["CHECK", this.id],
      ({ address, status }, reply) => {
        this.checked.set(address, status?.process ?? "");
        this.#versions.set(address, textOf(reply));
      },
    );
    return failure ?? this.#compareLinks(nodes.filter(({ status }) => status!.level !== ""));
  }

  async #compareLinks(nodes: readonly SurveyedNode[]): Promise<string | null> {
    const failure = await this.#options.calls.askAll(
      nodes,
      ["LINKS"],
      ({ address, shard, status }, reply) => {
        const links: NodeLinks | null = JSON.parse(Buffer.from(textOf(reply), "latin1").toString());
        if (links !== null) this.#links.set(address, { ...links, address, shard, process: status!.process });
      },
    );
    return failure ?? linkConflict([...this.#links.values()], systemClock.wallMs());
  }

  async #hold({ address }: SurveyedNode, all: readonly SurveyedNode[]): Promise<string | null> {
    const failure = failureIn(await this.#options.calls.ask(address, ["HOLD"]));
    if (failure !== null)
      return this.#wait(
        { kind: "wait", subject: address, reason: `it cannot record the hold: ${failure}` },
        all,
      );
    this.held?.add(address);
    return null;
  }

  async #begin(nodes: readonly SurveyedNode[], all: readonly SurveyedNode[]): Promise<string | null> {
    const [{ address, status }] = nodes as [SurveyedNode];
    const place = `[${this.begun.size + nodes.length}/${all.length}]`;
    const names = nodes.map((node) => `${node.address} (${node.role})`).join(", ");
    const version = this.#versions.get(address);
    const change = version === status?.version ? "" : `: ${status?.version} to ${version}`;
    this.#print(`${place} Restarting ${names}${change}`);
    const sinceMs = systemClock.monotonicMs();
    const reply = await this.#options.calls.ask(address, ["BEGIN", this.id]);
    // Without a reply, the next surveys show whether the node restarts.
    if (reply.kind === "error") return failureAt(address, reply);
    for (const node of nodes) this.begun.set(node.address, status?.process ?? "");
    this.memberCount = all.length;
    this.#current = { nodes, sinceMs };
    return null;
  }

  /** To be called when the nodes of the last restart are ready. */
  #endCurrent(all: readonly SurveyedNode[]): string | null {
    if (this.#current === null) return null;
    const { nodes, sinceMs } = this.#current;
    this.#current = null;
    for (const { address, status } of all) {
      const expected = this.#versions.get(address);
      if (this.begun.has(address) && status?.version !== expected)
        return `${address} runs ${status?.version} instead of ${expected}. See its log.`;
    }
    const seconds = ((systemClock.monotonicMs() - sinceMs) / 1000).toFixed(1);
    this.#print(`      ${addressesOf(nodes)} ready after ${seconds} s`);
    return null;
  }

  async #finish(all: readonly SurveyedNode[]): Promise<string | null> {
    const failure = await this.#options.calls.askAll(all, ["FINISH"]);
    if (failure !== null) return failure;
    const versions = new Set(all.map(({ status }) => status?.version));
    this.#print(`Restarted ${counted(all.length, "node", "nodes")}, with ${[...versions].join(" and ")}.`);
    const level = all.find(({ status }) => status?.heldBy === "cluster")?.status?.level;
    if (level !== undefined)
      this.#print(`The feature level is held at ${level}. To release it, run: vlot restart --finalize`);
    else if (this.held?.size === 0)
      this.#print("No node has a version that can hold the feature level. Install the new one first.");
    return null;
  }

  #print(line: string): void {
    this.#progress.clear();
    console.log(line);
  }
}
