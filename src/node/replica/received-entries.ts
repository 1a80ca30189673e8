// What comes in with AppendEntries is proved before anything hears of it: that the bytes are whole records, that they
// continue this node's log where they join it, and that every replica could execute them. What got into a log and was
// committed has to be executed by all, for ever; so what nobody could execute must not get in, whoever sends it.

import { featureLevel } from "../../base/version.ts";
import {
  type AppendEntries,
  type Entry,
  followsInTime,
  levelOf,
  type LogIndex,
  type Term,
} from "../../raft/types.ts";
import { bodyOf, checksumOf, decodeRecords } from "../../storage/log/record.ts";

/** What is asked of the stored log. */
export interface StoredLog {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastStampMs: number;
  termAt(index: LogIndex): Term;
  crcAt(index: LogIndex): number;
  entry(index: LogIndex): Entry;
}

/** The entries in `records`, views of it; or why they are none that a leader can have sent. Linear in the bytes. */
export function readEntries(
  request: AppendEntries,
  records: Uint8Array,
  log: StoredLog,
  bodyProblem: (body: Uint8Array) => string | null,
): readonly Entry[] | string {
  const { prevLogIndex, prevLogTerm, forkIndex = Infinity } = request;
  const isJoined = holds(log, prevLogIndex, prevLogTerm);
  const decoded = decodeRecords(records, isJoined ? log.crcAt(prevLogIndex) : null);
  if (decoded.kind === "error") return decoded.reason;
  const { entries } = decoded;
  if (isJoined && entries[0] !== undefined && !followsInTime(entries[0], stampAt(log, prevLogIndex)))
    return `the timestamp of entry ${entries[0].index} goes backwards`;
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i] as Entry;
    const { index, term, kind } = entry;
    const record = entry.record as Uint8Array;
    // Of one index and term there is one entry; what follows another one follows another history.
    if (index < forkIndex && holds(log, index, term) && log.crcAt(index) !== checksumOf(record))
      return `entry ${index} of term ${term} differs from the local entry`;
    const problem = kind === "command" ? bodyProblem(bodyOf(record)) : levelProblem(entry);
    if (problem !== null) return `entry ${index}: ${problem}`;
  }
  return entries;
}

/** As `AppendEntries.forkIndex`; null unless `records` are intact, and show another history in a term before their leader's. */
export function forkIndexOf(request: AppendEntries, records: Uint8Array, log: StoredLog): LogIndex | null {
  const { prevLogIndex, prevLogTerm, term } = request;
  const decoded = decodeRecords(records, null);
  if (decoded.kind === "error" || !holds(log, prevLogIndex, prevLogTerm)) return null;
  const fork =
    decodeRecords(records, log.crcAt(prevLogIndex)).kind === "error"
      ? prevLogIndex
      : decoded.entries.find(
          (entry) =>
            holds(log, entry.index, entry.term) && log.crcAt(entry.index) !== checksumOf(entry.record!),
        )?.index;
  return fork !== undefined && log.termAt(fork) < term ? fork : null;
}

/** Whether from `entry` on the cluster does what this build cannot. */
function levelProblem({ membership }: Entry): string | null {
  if (membership === null || levelOf(membership) <= featureLevel) return null;
  return `the cluster runs at feature level ${levelOf(membership)}, this vlot supports ${featureLevel}: upgrade this node`;
}

/** Whether `log` has an entry at `index` (or what it begins after), and that of `term`. */
export function holds(log: StoredLog, index: LogIndex, term: Term): boolean {
  return index >= log.firstIndex - 1 && index <= log.lastIndex && log.termAt(index) === term;
}

function stampAt(log: StoredLog, index: LogIndex): number {
  if (index === log.lastIndex) return log.lastStampMs;
  return index < log.firstIndex ? 0 : log.entry(index).stampMs;
}
