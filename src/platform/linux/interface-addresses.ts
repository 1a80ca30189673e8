// The machine's IP addresses for a process that may not open a netlink socket: IPv4 by ioctl, IPv6 from /proc.

import { ptr } from "bun:ffi";
import { closeSync, readFileSync } from "node:fs";
import type { OwnAddress } from "../calls.ts";
import { systemFunctions } from "../system-library.ts";

const ipv4Sockets = 2;
const datagrams = 2;
/** Asks for all interfaces with IPv4, as records of a name and an address. */
const listInterfaces = 0x8912;
const recordBytes = 40;
const recordsMax = 256;
const nameBytes = 16;
const addressAt = 20;

/** Of all interfaces that are up. */
export function addressesWithoutNetlink(): OwnAddress[] {
  return [...askedByIoctl(), ...listedIpv6()];
}

function askedByIoctl(): OwnAddress[] {
  const library = systemFunctions({
    socket: { args: ["i32", "i32", "i32"], returns: "i32" },
    ioctl: { args: ["i32", "u64", "ptr"], returns: "i32" },
  });
  if (typeof library === "string") return [];
  const socket = library.socket(ipv4Sockets, datagrams, 0);
  if (socket < 0) return [];
  const records = Buffer.alloc(recordsMax * recordBytes);
  const request = new BigUint64Array([BigInt(records.length), BigInt(ptr(records))]);
  const isAnswered = library.ioctl(socket, listInterfaces, ptr(request)) === 0;
  closeSync(socket);
  const lengthBytes = isAnswered ? Number(BigInt.asUintN(32, request[0]!)) : 0;
  return Array.from({ length: lengthBytes / recordBytes }, (_, at) => {
    const record = records.subarray(at * recordBytes, (at + 1) * recordBytes);
    const isInternal = record.latin1Slice(0, nameBytes).startsWith("lo\0");
    return { address: record.subarray(addressAt, addressAt + 4).join("."), isInternal };
  });
}

function listedIpv6(): OwnAddress[] {
  let lines: string;
  try {
    lines = readFileSync("/proc/net/if_inet6", "latin1");
  } catch {
    return [];
  }
  return [...lines.matchAll(/^([0-9a-f]{32}) .* (\S+)$/gm)].map(([, digits = "", name]) => {
    const groups = digits.match(/.{4}/g) ?? [];
    return {
      address: new URL(`http://[${groups.join(":")}]`).hostname.slice(1, -1),
      isInternal: name === "lo",
    };
  });
}
