// The cursors of one node: results of FT.AGGREGATE that clients read page by page. They are in memory only, and not replicated.

import type { ServerPort } from "../../engine/ports/server-port.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import type { CursorRows } from "./cursor-rows.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";

export interface CursorOptions {
  readonly pageRows: number;
  readonly idleMs: number;
}

export interface Cursor extends CursorOptions {
  readonly user: string;
  /** As FT.AGGREGATE has named it. */
  readonly indexName: string;
  readonly dbIndex: number;
  readonly rows: CursorRows;
  /** Of the index on this node; undefined if the node did not have it yet. */
  readonly life?: { readonly isDropped: boolean } | undefined;
}

export const defaultPageRows = 1000;
export const cursorIdleMsMax = 300_000;
export const cursorCountMax = 1024;
export const cursorBytesMax = 512 * 1024 * 1024;

/** Ids are random, so that the id of another node's cursor, or of one before a restart, finds nothing. */
const idDigits = 13;
const sweepIntervalMs = 1000;

type Host = Pick<ServerPort, "after" | "wallMs"> & {
  readonly access: Pick<ServerPort["access"], "randomDigits">;
};

const byServer = new WeakMap<Host, OpenCursors>();

/** Those of one node; made on first use. */
export function cursorsOf(server: Host): OpenCursors {
  if (!byServer.has(server)) byServer.set(server, new OpenCursors(server));
  return byServer.get(server)!;
}

const byKeyspace = new WeakMap<Keyspace, OpenCursors>();

/** FT.INFO sees only the keyspace of its node. */
export function showCursorsIn(keyspace: Keyspace, server: Host): void {
  byKeyspace.set(keyspace, cursorsOf(server));
}

/** The open cursors of the keyspace's node. */
export function cursorsIn(keyspace: Keyspace): readonly Cursor[] {
  return byKeyspace.get(keyspace)?.all ?? [];
}

class OpenCursors {
  readonly #server: Host;
  readonly #open = new Map<number, { readonly cursor: Cursor; usedMs: number }>();
  #bytes = 0;
  #isSweepDue = false;

  constructor(server: Host) {
    this.#server = server;
  }

  get all(): readonly Cursor[] {
    this.#dropIdle();
    return Array.from(this.#open.values(), ({ cursor }) => cursor);
  }

  /** The new cursor's id, or the error reply. */
  add(cursor: Cursor): number | string {
    this.#dropIdle();
    if (this.#open.size >= cursorCountMax || this.#bytes + cursor.rows.bytes > cursorBytesMax)
      return searchErrors.tooManyCursors(cursorCountMax, cursorBytesMax);
    let id = 0;
    while (id === 0 || this.#open.has(id))
      id = Number.parseInt(this.#server.access.randomDigits(idDigits), 16);
    this.#open.set(id, { cursor, usedMs: this.#server.wallMs() });
    this.#bytes += cursor.rows.bytes;
    this.#sweepSoon();
    return id;
  }

  /** Starts its idle time again. Undefined for the cursor of another user. */
  use(id: number, user: string): Cursor | undefined {
    const open = this.#open.get(id);
    const nowMs = this.#server.wallMs();
    if (open?.cursor.user !== user || nowMs - open.usedMs > open.cursor.idleMs) return undefined;
    open.usedMs = nowMs;
    return open.cursor;
  }

  delete(id: number): void {
    this.#bytes -= this.#open.get(id)?.cursor.rows.bytes ?? 0;
    this.#open.get(id)?.cursor.rows.close();
    this.#open.delete(id);
  }

  #dropIdle(): void {
    const nowMs = this.#server.wallMs();
    for (const [id, { cursor, usedMs }] of this.#open)
      if (nowMs - usedMs > cursor.idleMs || cursor.life?.isDropped === true) this.delete(id);
  }

  #sweepSoon(): void {
    if (this.#isSweepDue || this.#open.size === 0) return;
    this.#isSweepDue = true;
    this.#server.after(sweepIntervalMs, () => {
      this.#isSweepDue = false;
      this.#dropIdle();
      this.#sweepSoon();
    });
  }
}
