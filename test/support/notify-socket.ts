// The end of systemd's notifications at which it reads: a datagram socket, which neither Node nor Bun offers.

import { dlopen } from "bun:ffi";
import { closeSync } from "node:fs";
import { fromSystemLibrary } from "../../src/platform/system-library.ts";
import type { Place } from "./scenario.ts";

const unixFamily = 1;
const datagram = 2;
const dontWait = 0x40;

export class NotifySocket {
  /** Each line that has come, in its order. */
  readonly #lines: string[] = [];
  readonly #receive: () => string | null;

  /** `path` as in NOTIFY_SOCKET: with @ first it is the name of an abstract socket. */
  constructor(place: Place, path: string) {
    const library = fromSystemLibrary(
      (name) =>
        dlopen(name, {
          socket: { args: ["i32", "i32", "i32"], returns: "i32" },
          bind: { args: ["i32", "buffer", "u32"], returns: "i32" },
          recv: { args: ["i32", "buffer", "u64", "i32"], returns: "i64" },
        }).symbols,
    );
    if (typeof library === "string") throw new Error(library);
    const socket = library.socket(unixFamily, datagram, 0);
    place.atEnd(() => closeSync(socket));
    const name = path.startsWith("@") ? `\0${path.slice(1)}` : `${path}\0`;
    const address = Buffer.concat([Buffer.from([unixFamily, 0]), Buffer.from(name)]);
    if (library.bind(socket, address, address.length) !== 0) throw new Error(`cannot read at ${path}`);
    const bytes = Buffer.alloc(4096);
    this.#receive = () => {
      const length = Number(library.recv(socket, bytes, bytes.length, dontWait));
      return length < 0 ? null : bytes.toString("utf8", 0, length);
    };
  }

  get lines(): readonly string[] {
    for (let text = this.#receive(); text !== null; text = this.#receive())
      this.#lines.push(...text.trimEnd().split("\n"));
    return this.#lines;
  }

  has(line: string): boolean {
    return this.lines.includes(line);
  }
}
