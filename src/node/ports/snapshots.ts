// Has the member write snapshots, and exports them to clients.

import type { Clock } from "../../base/clock.ts";
import type { ExportedSnapshot, SnapshotFormat, SnapshotsPort } from "../../engine/ports/snapshots-port.ts";
import type { Connection, ConnectionHandlers } from "../../peer/connection.ts";
import type { Done } from "../../engine/requests/request.ts";
import { RdbTransfer } from "../snapshots/rdb-transfer.ts";
import type { MemberSource } from "./member-source.ts";

type Source = MemberSource<"compactor" | "lending">;

/** Only a member of a cluster may be asked for a new snapshot. */
export class NodeSnapshots implements SnapshotsPort {
  readonly #source: Source;
  readonly #clock: Clock;

  constructor(source: Source, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  save(done: Done): void {
    this.#source.wakeMember().compactor.request(done);
  }

  get isSaving(): boolean {
    return (this.#source.member?.compactor.making ?? null) !== null;
  }

  get isRequested(): boolean {
    return this.#source.member?.compactor.isRequested === true;
  }

  get lastSaveSeconds(): number | null {
    return this.#source.member?.compactor.last?.atSeconds ?? null;
  }

  lendSnapshot(
    format: SnapshotFormat,
    done: (result: ExportedSnapshot | { readonly error: string }) => void,
  ): void {
    this.#source.wakeMember().lending.create(format, done);
  }

  isSnapshotReadable(id: string, offset: number, count: number, ready: () => void): boolean {
    return this.#source.member?.lending.isReadable(id, offset, count, ready) !== false;
  }

  readSnapshot(id: string, offset: number, count: number): string | null {
    return this.#source.member?.lending.read(id, offset, count) ?? null;
  }

  giveBackSnapshot(id: string): boolean {
    return this.#source.member?.lending.giveBack(id) === true;
  }

  /** Sends all data on `connection` as an RDB file, and closes the connection. */
  sendRdb(connection: Connection): ConnectionHandlers {
    return new RdbTransfer(connection, this.#source.wakeMember().lending, this.#clock);
  }
}
