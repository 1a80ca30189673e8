// BullMQ at work: jobs that run at once, jobs that run later, and parents that wait for their children. What it promises:
// a job whose adding was acknowledged runs to its end, which is announced to whoever listens, and it runs again only after
// its worker had lost its lock.

import { expect } from "bun:test";
import { type ConnectionOptions, FlowProducer, type Job, Queue, QueueEvents, Worker } from "bullmq";
import { until } from "../support/until.ts";
import { type Application, Pulse, Shift } from "./application.ts";
import { Pace } from "../support/pace.ts";

/** A queue may move to a shard whose clock is a little behind. */
const clockSlackMs = 100;
const childrenPerParent = 3;
const unfinished = ["waiting", "active", "delayed", "prioritized", "waiting-children"] as const;

export interface JobQueueOptions {
  readonly name: string;
  /** Of a client of ioredis, or where a plain one shall connect to. */
  readonly connection: ConnectionOptions;
  /** Of all key names. The default is a hash tag, as a cluster needs; BullMQ's own is `bull`. */
  readonly prefix?: string;
  /** The default is BullMQ's. A job whose worker has missed the reply that gave it the job comes back after this time. */
  readonly lockDurationMs?: number;
}

/** What is known of a job on this side. */
interface Letter {
  readonly id: string;
  /** Not before this, by the wall clock. */
  readonly dueAtMs: number;
  readonly children: readonly string[];
  runs: number;
}

export class JobQueue implements Application {
  readonly name: string;
  readonly pulse = new Pulse();
  readonly shift = new Shift();
  readonly #queue: Queue;
  readonly #flows: FlowProducer;
  readonly #worker: Worker;
  readonly #events: QueueEvents;
  readonly #announced = new Set<string>();
  readonly #letters = new Map<string, Letter>();
  readonly #acknowledged: string[] = [];
  /** By the server's clock, when each job was last given to a worker. */
  readonly #lockedAtMs = new Map<string, number>();
  readonly #earlyStalls: string[] = [];
  #next = 0;

  constructor({ name, connection, prefix = "{bull}", lockDurationMs = 30_000 }: JobQueueOptions) {
    this.name = `BullMQ (${name})`;
    const options = { connection, prefix };
    this.#queue = new Queue(name, options);
    this.#flows = new FlowProducer(options);
    this.#worker = new Worker(name, (job) => this.#run(job), {
      ...options,
      concurrency: 8,
      lockDuration: lockDurationMs,
      stalledInterval: 2000,
      // A slow worker may lose a lock any number of times. That no lock ends early is checked with the server's times.
      maxStalledCount: 1_000_000,
    });
    this.#events = new QueueEvents(name, { ...options, lastEventId: "0" });
    this.#events.on("completed", ({ jobId }) => this.#announced.add(jobId));
    this.#events.on("active", ({ jobId }, id) => this.#lockedAtMs.set(jobId, Number.parseInt(id, 10)));
    this.#events.on("stalled", ({ jobId }, id) => {
      const heldMs = Number.parseInt(id, 10) - (this.#lockedAtMs.get(jobId) ?? 0);
      if (heldMs < lockDurationMs - clockSlackMs) this.#earlyStalls.push(`${jobId} after ${heldMs} ms`);
    });
    this.#events.on("error", (error) => this.shift.note(error));
    this.#queue.on("error", (error) => this.shift.note(error));
    this.#flows.on("error", (error) => this.shift.note(error));
    this.#worker.on("error", (error) => this.shift.note(error));
    this.#worker.on("completed", () => this.pulse.beat());
    this.shift.begin(2, () => this.#produce());
  }

  async finish(): Promise<string> {
    await this.shift.end();
    const isDone = async (): Promise<boolean> => {
      const counts = await this.#queue.getJobCounts(...unfinished);
      if (Object.values(counts).some((count) => count > 0)) throw new Error(JSON.stringify(counts));
      return true;
    };
    await until(`${this.name} has done all jobs`, isDone, { progress: () => this.#announced.size });
    const isAnnounced = (): boolean => {
      const missing = this.#acknowledged.filter((id) => !this.#announced.has(id));
      if (missing.length > 0) throw new Error(`nothing was heard of ${missing.join(", ")}`);
      return true;
    };
    await until(`${this.name} has announced all jobs`, isAnnounced);
    const { again } = await this.#verify();
    await Promise.all([this.#worker.close(), this.#flows.close(), this.#events.close()]);
    await this.#queue.close();
    return `${this.#acknowledged.length} jobs, ${again} of them again`;
  }

  async #produce(): Promise<void> {
    const pace = new Pace(300);
    while (!this.shift.isOver) {
      const at = this.#next++;
      try {
        if (at % 10 === 0) await this.#addFamily(at);
        else await this.#add(at, at % 3 === 0 ? 200 + 100 * (at % 10) : 0);
      } catch (error) {
        // It may be in the queue or not; the jobs say by themselves whether they run.
        this.shift.note(error);
      }
      await pace.pause();
    }
  }

  async #add(at: number, delay: number): Promise<void> {
    const id = `letter-${at}`;
    this.#expect(id, delay);
    await this.#queue.add("letter", { id }, { jobId: id, delay });
    this.#acknowledged.push(id);
  }

  async #addFamily(at: number): Promise<void> {
    const id = `parent-${at}`;
    const ids = Array.from({ length: childrenPerParent }, (_, child) => `child-${at}-${child}`);
    for (const child of ids) this.#expect(child, 0);
    this.#expect(id, 0, ids);
    const queueName = this.#queue.name;
    await this.#flows.add({
      name: "parent",
      queueName,
      data: { id },
      opts: { jobId: id },
      children: ids.map((child) => ({
        name: "child",
        queueName,
        data: { id: child },
        opts: { jobId: child },
      })),
    });
    this.#acknowledged.push(id, ...ids);
  }

  #expect(id: string, delay: number, children: readonly string[] = []): void {
    this.#letters.set(id, { id, dueAtMs: Date.now() + delay, children, runs: 0 });
  }

  async #run(job: Job): Promise<string> {
    const letter = this.#letters.get(job.id ?? "");
    if (letter === undefined) throw new Error(`nobody has added ${job.id}`);
    letter.runs++;
    if (Date.now() < letter.dueAtMs) throw new Error(`${letter.id} was not due yet`);
    if (letter.children.length > 0) {
      const values = Object.values(await this.#childrenValuesOf(job));
      expect(values.toSorted()).toEqual(letter.children.map((child) => `${child} sent`));
    }
    await Bun.sleep(5);
    return `${letter.id} sent`;
  }

  /** A failover can lose the reply of a read that was pipelined before a write. The error counts like any other, and the read is repeated. */
  #childrenValuesOf(job: Job): Promise<object> {
    return job.getChildrenValues().catch((error) => {
      this.shift.note(error);
      return job.getChildrenValues();
    });
  }

  async #verify(): Promise<{ again: number }> {
    expect(this.#earlyStalls).toEqual([]);
    const failed = await this.#queue.getFailed();
    expect(failed.map(({ id, failedReason }) => ({ id, failedReason }))).toEqual([]);
    const completed = new Map((await this.#queue.getCompleted(0, -1)).map((job) => [job.id, job]));
    let again = 0;
    for (const id of this.#acknowledged) {
      const job = completed.get(id);
      const runs = this.#letters.get(id)?.runs ?? 0;
      const stalled = job?.stalledCounter ?? 0;
      expect({ id, result: job?.returnvalue }).toEqual({ id, result: `${id} sent` });
      const isRight = runs >= 1 && runs <= 1 + stalled;
      expect({ id, runs, stalled, isRight }).toEqual({ id, runs, stalled, isRight: true });
      if (runs > 1) again++;
    }
    return { again };
  }
}
