// What is an IP address and what a name. `isIP` of node:net says the same, at the price of all of Node's streams, which take 5 ms to
// load when a node starts.

const byte = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const ipv4 = new RegExp(`^(?:${byte}\\.){3}${byte}$`);
const ipv6Group = /^[0-9a-f]{1,4}$/i;
const ipv6Zone = /^%[0-9a-z.:-]+$/i;

/** Whether `text` is an address of IPv4 or IPv6, with a zone or without. */
export function isIpAddress(text: string): boolean {
  return isIpv4(text) || isIpv6(text);
}

/** Whether `host` leads every machine to itself. */
export function isLoopbackHost(host: string): boolean {
  return (host.startsWith("127.") && isIpv4(host)) || host === "::1" || host === "localhost";
}

/** Whether `text` is an IPv4 address in dotted notation. */
export function isIpv4(text: string): boolean {
  return ipv4.test(text);
}

/** Whether `text` is an IPv6 address, with a zone or without. */
export function isIpv6(text: string): boolean {
  const zoneAt = text.indexOf("%");
  if (zoneAt !== -1 && !ipv6Zone.test(text.slice(zoneAt))) return false;
  const address = zoneAt === -1 ? text : text.slice(0, zoneAt);
  // "::" stands for one group of zeros or more, once.
  const halves = address.split("::");
  if (halves.length > 2) return false;
  const groups = halves.flatMap((half) => (half === "" ? [] : half.split(":")));
  const last = groups.at(-1) ?? "";
  // The last two groups may be written as an IPv4 address.
  if (ipv4.test(last) && address.endsWith(last)) groups.splice(-1, 1, "0", "0");
  const isLong = halves.length === 2 ? groups.length < 8 : groups.length === 8;
  return isLong && groups.every((group) => ipv6Group.test(group));
}
