// Amounts and places in sentences for operators.

import { humanBytes } from "../base/numbers/human-bytes.ts";
import { shellWord } from "../base/quoting.ts";

/** The start of a shell command that sends a command to the node. */
export function cliFor({ address }: { readonly address: string }): string {
  return `vlot cli ${shellWord(address)}`;
}

/** Separated by commas. */
export function addressesOf(nodes: readonly { readonly address: string }[]): string {
  return nodes.map(({ address }) => address).join(", ");
}

/** Such as `3.5 GB`. */
export function bytesText(bytes: number): string {
  return humanBytes(bytes)
    .replace(/([KMGTP])$/, " $1B")
    .replace(/(\d)B$/, "$1 B");
}

/** `12 seconds`, `3 hours`. */
export function durationText(seconds: number): string {
  const units = [
    [86_400, "day"],
    [3600, "hour"],
    [60, "minute"],
  ] as const;
  for (const [length, name] of units) {
    const count = Math.round(seconds / length);
    if (seconds >= length * 0.99) return `${count} ${name}${count === 1 ? "" : "s"}`;
  }
  return Math.round(seconds) === 1 ? "1 second" : `${Math.round(seconds)} seconds`;
}

/** A password in a suggested command. The shell refuses the command while the variable is empty, which would remove the password. */
export function secretWord(variable: string, prefix = ""): string {
  return `"${prefix}\${${variable}:?}"`;
}
