// How `vlot feed` ends, and which position it leaves.

import { expect, spyOn } from "bun:test";
import { join } from "node:path";
import { readPosition } from "../../src/cli/feed/feed-lines.ts";
import type { FeedSource } from "../../src/cli/feed/feed-source.ts";
import { printFeed } from "../../src/cli/feed/feed.ts";
import { type Place, scenario } from "../support/scenario.ts";

/** One stream with one entry. */
const source: FeedSource = {
  list: async () => ({
    isComplete: true,
    streams: [{ key: "f", isCurrent: true, lastId: "1-0", lastSequence: 1 }],
  }),
  read: async () => [{ id: "1-0", fields: new Map(Object.entries({ seq: "1", event: "set" })) }],
};

/** `write` is called for each batch of lines, with the command's signal handlers, and returns the error of that write. */
async function outcomeOf(
  { folder }: Place,
  write: (handlers: ReadonlyMap<string, () => void>) => Error | null,
): Promise<{ status: number; savedSeq: number | undefined }> {
  const handlers = new Map<string, () => void>();
  using spies = new DisposableStack();
  spies.use(
    spyOn(process, "on").mockImplementation((signal, handler) => {
      handlers.set(signal, handler);
      return process;
    }),
  );
  spies.use(
    spyOn(process, "exit").mockImplementation(() => {
      throw new Error("exit before the position was saved");
    }),
  );
  spies.use(
    spyOn(process.stdout, "write").mockImplementation((_, done) => {
      done(write(handlers));
      return true;
    }),
  );
  const path = join(folder, "position.json");
  const status = await printFeed(source, { name: "f", path, isFromNow: false, isOnce: false });
  return { status, savedSeq: readPosition(path, "f")?.get("f")?.seq };
}

for (const signal of ["SIGINT", "SIGTERM"])
  scenario(`after ${signal} during a batch, printFeed() saves its position and ends`, async (place) => {
    const outcome = await outcomeOf(place, (handlers) => {
      handlers.get(signal)!();
      return null;
    });
    expect(outcome).toEqual({ status: 0, savedSeq: 1 });
  });

scenario(
  "printFeed() fails on lines that it cannot write, and saves no position past them",
  async (place) => {
    const outcome = await outcomeOf(place, () => Object.assign(new Error("closed"), { code: "EPIPE" }));
    expect(outcome).toEqual({ status: 1, savedSeq: undefined });
  },
);
