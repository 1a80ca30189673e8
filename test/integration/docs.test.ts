// Runs the examples of README.md and docs/ on a cluster of three, in the order in which they stand on their page, and compares what they
// print. Ids, hashes and ports are other ones each time; a line `...` stands for any lines.

import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Page, readPages } from "../docs/pages.ts";
import { Cluster } from "../support/cluster.ts";
import { vlotExecutable } from "../support/executable.ts";
import { freePorts } from "../support/free-ports.ts";
import { long } from "../support/long-tests.ts";
import { redisCliPath } from "../support/redis-cli.ts";
import { type Place, scenario } from "../support/scenario.ts";
import { until } from "../support/until.ts";

/** Ports in the examples: three nodes and a gateway. */
const shownPorts = [6379, 6380, 6381, 6378];

interface Example {
  readonly command: string;
  readonly printed: readonly string[];
}

const pages = readPages().filter(({ blocks }) => blocks.some(({ language }) => language === "console"));

if (redisCliPath === null) {
  test("redis-cli is not on the PATH: the examples cannot be run", () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
} else {
  for (const page of pages) {
    // The tutorial restarts nodes and waits for the archive, which takes half a minute.
    const define = page.path === "docs/tutorial.md" ? long(scenario) : scenario;
    define(`the examples of ${page.path} do what they say`, async (place) => {
      const startsNodes = examplesOf(page).some(({ command }) => command.endsWith("&"));
      const ports = startsNodes ? freePorts(3) : (await Cluster.form(place, 3)).ports;
      const shell = new Shell(place, [...ports, ...freePorts(1)]);
      for (const example of examplesOf(page)) await shell.check(example);
    });
  }
}

function examplesOf({ blocks }: Page): readonly Example[] {
  const lines = blocks.filter(({ language }) => language === "console").flatMap((block) => block.lines);
  const starts = lines.flatMap((line, at) => (line.startsWith("$ ") ? [at] : []));
  return starts.map((from, at) => ({
    command: (lines[from] ?? "").slice(2),
    printed: lines.slice(from + 1, starts[at + 1]),
  }));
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

  async check({ command, printed }: Example): Promise<void> {
    // As on a terminal.
    const typed = this.#withPorts(command).replace(/^redis-cli /, "redis-cli --no-raw ");
    const isBackground = typed.endsWith("&");
    const child = this.#place.adopt(
      Bun.spawn(["sh", "-c", isBackground ? `exec ${typed.slice(0, -1)}` : typed], {
        cwd: this.#place.folder,
        env: {
          ...process.env,
          PATH: `${this.#programs}:${dirname(redisCliPath ?? "")}:${process.env["PATH"]}`,
        },
        stdin: "ignore",
        stdout: isBackground ? "ignore" : "pipe",
        stderr: isBackground ? "ignore" : "pipe",
      }),
    );
    // A client in the background has no such flag.
    const port = /--port (\d+)/.exec(typed)?.[1];
    if (isBackground) return port === undefined ? undefined : this.#answers(Number(port));
    const output = child.stdout instanceof ReadableStream ? await new Response(child.stdout).text() : "";
    const expected = this.#withPorts(printed.join("\n"));
    expect(`$ ${typed}\n${output.trim()}`).toMatch(patternOf(`$ ${typed}\n${expected}`));
    expect(await child.exited).toBe(0);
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

/** What is drawn anew each time may be any of its kind. */
function patternOf(text: string): RegExp {
  const literal = text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  const loose = literal
    .replace(/\b[0-9a-f]{32}\b/g, "[0-9a-f]{32}")
    .replace(/\b\d{7,}\b/g, "\\d+")
    .replace(/(^|\n)\\\.\\\.\\\.(?=\n|$)/g, "$1[\\s\\S]*");
  return new RegExp(`^${loose}$`);
}
