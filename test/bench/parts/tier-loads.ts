// What the benchmarks of the tier share: clients that send one request at a time, and Kvrocks.

import { freePorts } from "../../support/free-ports.ts";
import type { Place } from "../../support/scenario.ts";
import { answering } from "./servers.ts";

/** A request, and the length of its reply. */
export type Call = readonly [request: string, replyBytes: number];

/** Without compression, which would reduce repetitive values to nothing. It syncs only after it has been filled. */
export async function startKvrocks(
  place: Place,
  budgetBytes: number,
  fill: (port: number) => Promise<void>,
): Promise<{ port: number }> {
  const [port = 0] = freePorts(1);
  const settings = {
    bind: "127.0.0.1",
    port,
    dir: `${place.folder}/kvrocks`,
    "rocksdb.block_cache_size": Math.round(budgetBytes / 2 ** 20),
    "rocksdb.compression": "no",
  };
  const flags = Object.entries(settings).flatMap(([name, setting]) => [`--${name}`, String(setting)]);
  const start = async (syncs: string): Promise<Bun.Subprocess> => {
    const command = ["kvrocks", ...flags, "--rocksdb.write_options.sync", syncs];
    const child = place.adopt(Bun.spawn(command, { stdout: "ignore" }));
    await answering(port);
    return child;
  };
  const first = await start("no");
  await fill(port);
  first.kill();
  await first.exited;
  await start("yes");
  return { port };
}

/** Each client sends one request at a time for `ms`. Returns how long each has taken. */
export async function closedLoop(
  port: number,
  clients: number,
  ms: number,
  next: () => Call,
): Promise<number[]> {
  const waits: number[] = [];
  const untilMs = performance.now() + ms;
  const runOne = async (): Promise<void> => {
    const { promise, reject, resolve } = Promise.withResolvers<void>();
    let [sentMs, leftBytes] = [0, 0];
    const send = (socket: Bun.Socket): void => {
      const [request, replyBytes] = next();
      [sentMs, leftBytes] = [performance.now(), replyBytes];
      socket.write(request);
    };
    const data = (socket: Bun.Socket, bytes: Buffer): void => {
      if (bytes[0] === 0x2d) return reject(new Error(bytes.toString()));
      if ((leftBytes -= bytes.length) > 0) return;
      waits.push(performance.now() - sentMs);
      if (sentMs < untilMs) send(socket);
      else resolve();
    };
    const socket = await Bun.connect({ hostname: "127.0.0.1", port, socket: { open: send, data } });
    await promise.finally(() => socket.end());
  };
  await Promise.all(Array.from({ length: clients }, runOne));
  return waits;
}
