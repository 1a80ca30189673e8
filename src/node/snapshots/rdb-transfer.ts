// Sends all data as an RDB file, the way a Redis hands them to whoever sends SYNC, and ends the connection:
//
//   empty lines, one a second     while the file is being made
//   $<length> CR LF, the file     nothing behind it; or -<error> CR LF

import { bytesOf } from "../../base/byte-strings.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import type { Connection, ConnectionHandlers } from "../../peer/connection.ts";
import type { SnapshotLending } from "./snapshot-lending.ts";
import type { ExportedSnapshot } from "../../engine/ports/snapshots-port.ts";

const periodMs = 1000;
/** A client that takes nothing for so long is given up. */
const timeoutMs = 60_000;
const pieceBytes = 256 * 1024;
/** Then other work gets its turn. */
const piecesPerTurn = 4;

/** One transfer on a connection of its own, which ends by itself. */
export class RdbTransfer implements ConnectionHandlers {
  readonly #connection: Connection;
  readonly #lending: SnapshotLending;
  readonly #clock: Clock;
  #snapshot: ExportedSnapshot | null = null;
  /** Of the file, how much has been read. */
  #offset = 0;
  #unsent: Uint8Array = new Uint8Array(0);
  #timer: Timer | null = null;
  #takenAtMs: number;
  #isOver = false;

  constructor(connection: Connection, lending: SnapshotLending, clock: Clock) {
    this.#connection = connection;
    this.#lending = lending;
    this.#clock = clock;
    this.#takenAtMs = clock.monotonicMs();
    this.#tick();
    lending.create("rdb", (result) => this.#start(result));
  }

  data(): void {
    // Whoever has asked for all data has nothing more to say.
  }

  drain(): void {
    this.#send();
  }

  closed(): void {
    this.#isOver = true;
    this.#timer?.cancel();
    if (this.#snapshot !== null) this.#lending.giveBack(this.#snapshot.id);
  }

  #start(result: ExportedSnapshot | { readonly error: string }): void {
    if ("error" in result) {
      this.#unsent = bytesOf(`-${result.error}\r\n`);
    } else {
      this.#snapshot = result;
      if (this.#isOver) return this.closed();
      this.#unsent = bytesOf(`$${result.sizeBytes}\r\n`);
    }
    this.#send();
  }

  #send(): void {
    for (let pieces = 0; !this.#isOver; pieces++) {
      const taken = this.#connection.write(this.#unsent);
      if (taken > 0) {
        this.#unsent = this.#unsent.subarray(taken);
        this.#takenAtMs = this.#clock.monotonicMs();
      }
      if (this.#unsent.length > 0) return;
      if (pieces === piecesPerTurn) return this.#clock.endOfTurn(() => this.#send());
      if (!this.#readNext()) return this.#end();
    }
  }

  /** Reads the next piece of the file; false when there is none. */
  #readNext(): boolean {
    const snapshot = this.#snapshot;
    if (snapshot === null) return false;
    const piece = this.#lending.read(snapshot.id, this.#offset, pieceBytes) ?? "";
    this.#unsent = bytesOf(piece);
    this.#offset += piece.length;
    return piece !== "";
  }

  #tick(): void {
    this.#timer = this.#clock.after(periodMs, () => {
      if (this.#clock.monotonicMs() - this.#takenAtMs > timeoutMs) return this.#end();
      if (this.#snapshot === null && this.#connection.write(newline) > 0)
        this.#takenAtMs = this.#clock.monotonicMs();
      this.#tick();
    });
  }

  #end(): void {
    this.closed();
    this.#connection.close();
  }
}

const newline = bytesOf("\n");
