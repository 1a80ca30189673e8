// A reader of docs/guide, who types the commands of a section on the machines that their block names, and checks what they print.

import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { asOnTerminal, type Example, examplesIn, isRepeatable, requireShown } from "../../docs/examples.ts";
import { type CodeBlock, readPages, sectionsOf } from "../../docs/pages.ts";
import type { Place } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { Site, SiteMachine } from "./site.ts";

/** The blocks for several machines, by names such as `backups#undo-a-flushall`. */
export const guideSections: ReadonlyMap<string, readonly CodeBlock[]> = new Map(
  readPages()
    .filter(({ path }) => path.startsWith("docs/guide/") && path !== "docs/guide/try.md")
    .flatMap((page) =>
      sectionsOf(page).map(({ anchor, blocks }) => {
        const name = `${page.path.slice("docs/guide/".length, -".md".length)}#${anchor}`;
        return [name, blocks.filter(({ language }) => language === "console")] as const;
      }),
    )
    .filter(([, blocks]) => blocks.length > 0),
);

export class Reader {
  readonly #site: Site;
  readonly #logPath: string;
  /** What the reader types in place of the guide's examples. The site's servers have no certificates. */
  readonly values = new Map([["https://", "http://"]]);

  constructor(place: Place, site: Site) {
    this.#site = site;
    this.#logPath = join(place.folder, "commands.log");
  }

  /** Each section begins in new shells. */
  async follow(section: string): Promise<void> {
    const used = new Set<SiteMachine>();
    for (const block of guideSections.get(section)!) {
      const [, list = "", manner] = /^# on (.+?)(?:, (one after the other|and leave it running))?$/.exec(
        block.lines[0]!,
      )!;
      const machines = await Promise.all(list.split(/, | and /).map((name) => this.#site.machine(name)));
      const type = async (machine: SiteMachine): Promise<void> => {
        if (!used.has(machine)) machine.logOut();
        used.add(machine);
        for (const example of examplesIn(block))
          await this.#check(machine, example, manner === "and leave it running");
      };
      if (manner === "one after the other") for (const machine of machines) await type(machine);
      else await Promise.all(machines.map(type));
    }
    // Another section may use the same number for something else.
    for (const shown of this.values.keys()) if (/^\d+$/.test(shown)) this.values.delete(shown);
  }

  /** `text` with the reader's own values. */
  typed(text: string): string {
    let done = asOnTerminal(text);
    for (const [shown, real] of this.values)
      done = done.replaceAll(/^\d+$/.test(shown) ? new RegExp(`\\b${shown}\\b`, "g") : shown, real);
    return done;
  }

  async #check(machine: SiteMachine, example: Example, keepsRunning: boolean): Promise<void> {
    const line = this.typed(example.command);
    // Progress is shown only on a terminal.
    const background = keepsRunning ? machine.start(`script -qec '${line}' /dev/null`) : null;
    const attempt = async (): Promise<Map<string, string>> => {
      const running = background ?? machine.start(line);
      const status = keepsRunning ? null : await running.exited;
      const values = requireShown(example, running.output(), status);
      appendFileSync(this.#logPath, `${machine.name} $ ${line}\n${running.output()}`);
      return values;
    };
    const isRepeated = keepsRunning || isRepeatable(example);
    const values = await (isRepeated ? until(`the output of ${line}`, attempt) : attempt());
    for (const [shown, real] of values) this.values.set(shown, real);
  }
}
