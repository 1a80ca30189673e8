// Runs the examples of README.md and docs/ on a cluster of three, in the order in which they stand on their page, and compares what they
// print. The ports are other ones each time. guide/guide.test.ts runs the examples for several machines.

import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { asOnTerminal, type Example, examplesIn, isRepeatable, requireShown } from "../docs/examples.ts";
import { type Page, readPages } from "../docs/pages.ts";
import { Cluster } from "../support/cluster.ts";
import { vlotExecutable } from "../support/executable.ts";
import { freePorts } from "../support/free-ports.ts";
import { redisCliPath } from "../support/redis-cli.ts";
import { type Place, scenario } from "../support/scenario.ts";
import { until } from "../support/until.ts";

/** Ports in the examples: three nodes and a gateway. */
const shownPorts = [6379, 6380, 6381, 6378];

const pages = readPages().filter(
  (page) => examplesOf(page).length > 0 && !/^docs\/guide\/(?!try\.md)/.test(page.path),
);

if (redisCliPath === null) {
  test("redis-cli is not on the PATH: the examples cannot be run", () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
} else {
  for (const page of pages) {
    scenario(`the examples of ${page.path} do what they say`, async (place) => {
      const startsNodes = examplesOf(page).some(({ command }) => command.endsWith("&"));
      const ports = startsNodes
        ? freePorts(3).toSorted((a, b) => a - b)
        : (await Cluster.form(place, 3)).ports;
      const shell = new Shell(place, [...ports, ...freePorts(1)]);
      for (const example of examplesOf(page)) await shell.check(example);
    });
  }
}

function examplesOf({ blocks }: Page): readonly Example[] {
  return blocks.filter(({ language }) => language === "console").flatMap(examplesIn);
}

class Shell {
  readonly #place: Place;
  readonly #ports: readonly number[];
  readonly #programs: string;

  constructor(place: Place, ports: readonly number[]) {
    this.#place = place;
    this.#ports = ports;
    this.#programs = join(place.folder, "bin");
    mkdirSync(this.#programs);
    symlinkSync(vlotExecutable(), join(this.#programs, "vlot"));
  }

  async check({ command, shown }: Example): Promise<void> {
    const example = { command: this.#withPorts(command), shown: shown.map((line) => this.#withPorts(line)) };
    const typed = asOnTerminal(example.command);
    if (typed.endsWith("&")) {
      this.#start(`exec ${typed.slice(0, -1)} >/dev/null`);
      return this.#answers(Number(/--port (\d+)/.exec(typed)![1]));
    }
    const attempt = async (): Promise<void> => {
      const child = this.#start(typed);
      requireShown(example, await child.stdout.text(), await child.exited);
    };
    await (isRepeatable(example) ? until(`the output of ${typed}`, attempt) : attempt());
  }

  #start(line: string): Bun.Subprocess<"ignore", "pipe", "ignore"> {
    const PATH = `${this.#programs}:${dirname(redisCliPath ?? "")}:${process.env["PATH"]}`;
    const options = { cwd: this.#place.folder, env: { ...process.env, PATH } };
    return this.#place.adopt(Bun.spawn(["sh", "-c", line], { ...options, stderr: "ignore" }));
  }

  #answers(port: number): Promise<void> {
    return until(`a node on port ${port}`, async () => {
      (await this.#place.connect(port)).close();
      return true;
    }).then(() => undefined);
  }

  #withPorts(text: string): string {
    return shownPorts.reduce(
      (done, shown, at) => done.replaceAll(String(shown), String(this.#ports[at])),
      text,
    );
  }
}
