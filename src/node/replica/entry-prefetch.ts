// Fetches the cold values of log entries before they are applied: while a new entry is synced and replicated, and ahead of a replay.

import type { CommandTable } from "../../engine/table.ts";
import type { FetchWait } from "../../keyspace/tier/tier-store.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { Log } from "../../storage/log/log.ts";
import { CallInEntry } from "../../state-machine/call-in-entry.ts";
import type { Proposer } from "./proposer.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { bodyStartOf } from "../../state-machine/batch-reader.ts";
import { prefetchCall } from "./call-prefetch.ts";

export interface EntryPrefetchOptions {
  readonly commands: CommandTable;
  readonly log: Log;
  readonly proposer: Pick<Proposer, "requestsAt">;
  readonly stateMachine: StateMachine;
  /** An entry may be ready now. */
  readonly wake: () => void;
}

const entriesAheadMax = 64;
/** Of those entries and their values. */
const bytesAheadMax = 8 * 1024 * 1024;

/** One for each replica. */
export class EntryPrefetch {
  readonly #options: EntryPrefetchOptions;
  readonly #call = new CallInEntry();
  /** For the entries from `#firstIndex` on. */
  readonly #waits: FetchWait[] = [];
  #firstIndex: LogIndex = 0;
  #bytes = 0;

  constructor(options: EntryPrefetchOptions) {
    this.#options = options;
  }

  /** Begins to fetch for further entries. True if the next one to be applied need not wait. Throws as `Log.entry`. */
  advance(): boolean {
    const { log, stateMachine } = this.#options;
    const waits = this.#waits;
    if (!stateMachine.keyspace.hasColdValues || !stateMachine.isLoaded) return true;
    const nextIndex = stateMachine.appliedIndex + 1;
    for (const { bytes } of waits.splice(0, nextIndex - this.#firstIndex)) this.#bytes -= bytes;
    this.#firstIndex = nextIndex;
    while (nextIndex + waits.length <= log.lastIndex && waits.length < entriesAheadMax) {
      if (waits.length > 0 && this.#bytes >= bytesAheadMax) break;
      const wait = this.#prefetch(nextIndex + waits.length);
      this.#bytes += wait.bytes;
      waits.push(wait);
    }
    return (waits[0]?.pendingCount ?? 0) === 0;
  }

  #prefetch(index: LogIndex): FetchWait {
    const { commands, log, proposer, stateMachine, wake } = this.#options;
    const { keyspace } = stateMachine;
    const wait: FetchWait = { pendingCount: 0, bytes: 0, done: wake };
    // They include the reads between the entry's writes.
    const requests = proposer.requestsAt(index, log.termAt(index));
    for (const request of requests ?? []) prefetchCall(keyspace, commands, request, wait);
    if (requests !== null || log.entry(index).kind !== "command") return wait;
    const body = log.body(index);
    const call = this.#call;
    for (let at = bodyStartOf(body); at < body.length; at = call.item.end) {
      call.read(body, at, commands);
      prefetchCall(keyspace, commands, call, wait);
    }
    call.views.clear();
    wait.bytes += body.length;
    return wait;
  }
}
