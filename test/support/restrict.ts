// Runs a command under restrictions that systemd puts on services, with a filter for system calls made as systemd makes it:
//
//     bun restrict.ts '{ "families": [1, 2, 10] }' command argument ...
//
// It takes the place of this process, and needs no rights.

import { dlopen, ptr } from "bun:ffi";
import { fromSystemLibrary } from "../../src/platform/system-library.ts";

export interface Restrictions {
  /** RestrictAddressFamilies=: the only ones for which there are sockets; see `addressFamilies`. */
  readonly families?: readonly number[];
  /** MemoryDenyWriteExecute=yes. */
  readonly noExecutableMemory?: boolean;
  /** SystemCallFilter=~@resources, as far as anybody here calls them: who does is killed. */
  readonly noPriorities?: boolean;
}

/** Numbers of Linux. */
export const addressFamilies = { unix: 1, ipv4: 2, ipv6: 10, netlink: 16 };

/** The command that runs others under restrictions. */
export function underRestrictions(restrictions: Restrictions): string[] {
  return [process.execPath, import.meta.path, JSON.stringify(restrictions)];
}

const calls =
  process.arch === "arm64"
    ? { mmap: 222, mprotect: 226, setpriority: 140, socket: 198 }
    : { mmap: 9, mprotect: 10, setpriority: 141, socket: 41 };
const notPermitted = 1;
const familyNotSupported = 97;

/** Instructions of the classic packet filter, and the answers of this one. */
const load = 0x20;
const and = 0x54;
const jumpIfEqual = 0x15;
const answer = 0x06;
const allow = 0x7fff_0000;
const fail = 0x0005_0000;
const kill = 0x8000_0000;

type Instruction = readonly [code: number, ifTrue: number, ifFalse: number, value: number];

/** Where the lower half of a call's argument stands. */
const argument = (at: number): number => 16 + 8 * at;

/** What is done with one system call; others go on behind it. */
function rule(call: number, body: readonly Instruction[]): Instruction[] {
  return [[load, 0, 0, 0], [jumpIfEqual, 0, body.length, call], ...body];
}

function filterOf({ families, noExecutableMemory, noPriorities }: Restrictions): Instruction[] {
  const filter: Instruction[] = [];
  if (families !== undefined) {
    const known = families.flatMap((family): Instruction[] => [
      [jumpIfEqual, 0, 1, family],
      [answer, 0, 0, allow],
    ]);
    filter.push(
      ...rule(calls.socket, [[load, 0, 0, argument(0)], ...known, [answer, 0, 0, fail | familyNotSupported]]),
    );
  }
  if (noExecutableMemory === true) {
    for (const [call, rights] of [
      [calls.mmap, 6],
      [calls.mprotect, 4],
    ] as const) {
      filter.push(
        ...rule(call, [
          [load, 0, 0, argument(2)],
          [and, 0, 0, rights],
          [jumpIfEqual, 0, 1, rights],
          [answer, 0, 0, fail | notPermitted],
        ]),
      );
    }
  }
  if (noPriorities === true) filter.push(...rule(calls.setpriority, [[answer, 0, 0, kill]]));
  return [...filter, [answer, 0, 0, allow]];
}

function run(restrictions: Restrictions, command: readonly string[]): never {
  const library = fromSystemLibrary(
    (name) =>
      dlopen(name, {
        prctl: { args: ["i32", "u64", "u64", "u64", "u64"], returns: "i32" },
        execvp: { args: ["ptr", "ptr"], returns: "i32" },
      }).symbols,
  );
  if (typeof library === "string") throw new Error(library);
  const instructions = filterOf(restrictions);
  const bytes = Buffer.alloc(instructions.length * 8);
  instructions.forEach(([code, ifTrue, ifFalse, value], at) => {
    bytes.writeUInt16LE(code, at * 8);
    bytes.writeUInt8(ifTrue, at * 8 + 2);
    bytes.writeUInt8(ifFalse, at * 8 + 3);
    bytes.writeUInt32LE(value, at * 8 + 4);
  });
  const program = new BigUint64Array([BigInt(instructions.length), BigInt(ptr(bytes))]);
  const words = command.map((word) => Buffer.from(`${word}\0`));
  const list = new BigUint64Array([...words.map((word) => BigInt(ptr(word))), 0n]);
  const setNoNewPrivileges = 38;
  const setFilter = 22;
  const isSet =
    library.prctl(setNoNewPrivileges, 1, 0, 0, 0) === 0 &&
    library.prctl(setFilter, 2, ptr(program), 0, 0) === 0;
  if (isSet) library.execvp(ptr(words[0]!), ptr(list));
  throw new Error(isSet ? `cannot run ${command[0]}` : "this system has no filters for system calls");
}

if (import.meta.main) run(JSON.parse(process.argv[2] ?? "{}"), process.argv.slice(3));
