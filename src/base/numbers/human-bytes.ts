// Formats amounts of memory with a unit.

const units = ["B", "K", "M", "G", "T", "P"];

/** A number of bytes as Redis' `_human` fields write it: `512B`, `1.50M`. */
export function humanBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return unit === 0 ? `${value}B` : `${value.toFixed(2)}${units[unit]}`;
}
