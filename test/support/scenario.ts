// A test of running processes: it gets a place with a folder of its own, and whatever it starts ends with it, however it
// ends. The folder is removed when the test has passed; when it failed the folder stays, and is named together with the
// ends of the logs in it.

import { test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { killDescendants } from "./descendants.ts";
import { RespClient, type RespClientOptions } from "./resp-client.ts";
import { noteProgress, whileProgressing } from "./watchdog.ts";

const logTailLines = 25;
/** 24 days. With a limit of 0, Bun kills a test's processes when the limit of an earlier hook or test in the file runs out. */
const noLimitMs = 2 ** 31 - 1;

/** Processes of ours that may still run, of all places. */
const running = new Set<Bun.Subprocess>();

// Bun ends a test run on a signal without a word to the tests, unless somebody listens.
process.on("exit", killAll);
process.on("SIGINT", () => process.exit(130));
process.on("SIGTERM", () => process.exit(143));

function killAll(): void {
  for (const child of running) child.kill("SIGKILL");
}

export class Place {
  readonly folder = mkdtempSync(join(tmpdir(), "vlot-test-"));
  readonly #children = new Set<Bun.Subprocess>();
  readonly #clients: RespClient[] = [];
  readonly #endings: (() => void | Promise<void>)[] = [];
  readonly #borrowed = new Map<Place, () => void>();

  /** Makes sure that the process ends with the test. */
  adopt<T extends Bun.Subprocess>(child: T): T {
    running.add(child);
    this.#children.add(child);
    void child.exited.then(() => {
      noteProgress();
      running.delete(child);
      this.#children.delete(child);
    });
    return child;
  }

  /** A connection that ends with the test. */
  async connect(port: number, options: RespClientOptions = {}): Promise<RespClient> {
    const client = await RespClient.connect(port, options);
    this.#clients.push(client);
    return client;
  }

  /** Something else to be ended with the test, which waits for it. */
  atEnd(ending: () => void | Promise<void>): void {
    this.#endings.push(ending);
  }

  /** Another place, given back when the test has passed. Otherwise it ends with this one, and has a part in the report. */
  borrow(place: Place, giveBack: () => void): void {
    this.#borrowed.set(place, giveBack);
  }

  /** The test has passed. */
  returnBorrowed(): void {
    for (const [place, giveBack] of this.#borrowed) {
      place.#closeClients();
      giveBack();
    }
    this.#borrowed.clear();
  }

  async end(): Promise<void> {
    for (const ending of this.#endings) await ending();
    this.#closeClients();
    const children = [...this.#children];
    await killDescendants(children);
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map((child) => child.exited));
    for (const place of this.#borrowed.keys()) await place.end();
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }

  /** The ends of all logs. */
  report(): string {
    const logs = readdirSync(this.folder).filter((name) => name.endsWith(".log"));
    const tails = logs.sort().map((name) => {
      const lines = readFileSync(join(this.folder, name), "utf8").trimEnd().split("\n");
      return `── ${name}\n${lines.slice(-logTailLines).join("\n")}`;
    });
    const others = [...this.#borrowed.keys()].map((place) => place.report());
    return [`kept for inspection: ${this.folder}`, ...tails, ...others].join("\n");
  }

  #closeClients(): void {
    for (const client of this.#clients.splice(0)) client.close();
  }
}

/** A test with a place of its own. It may take any time while it makes progress (watchdog.ts). */
export function scenario(title: string, body: (place: Place) => Promise<void>): void {
  const run = async (): Promise<void> => {
    const place = new Place();
    try {
      await whileProgressing(() => body(place));
    } catch (error) {
      await place.end();
      console.error(place.report());
      throw error;
    }
    place.returnBorrowed();
    await place.end();
    place.remove();
  };
  // Without Bun's limit, which counts all time and would not end the processes.
  test(title, run, { timeout: noLimitMs });
}
