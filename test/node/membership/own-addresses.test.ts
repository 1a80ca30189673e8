import { expect, test } from "bun:test";
import { join } from "node:path";
import { outsideAddress } from "../../../src/node/membership/advertised-address.ts";
import { ownAddresses } from "../../../src/platform/own-addresses.ts";
import { addressFamilies, underRestrictions } from "../../support/restrict.ts";

const sorted = (addresses) => addresses.map((each) => JSON.stringify(each)).sort();
const both = new Set(["ipv4", "ipv6"]);
const own = (...addresses) =>
  addresses.map((address) => ({ address, isInternal: /^(127\.|::1$)/.test(address) }));

test.each([
  [["127.0.0.1", "::1", "10.0.0.1", "192.168.0.1", "2001:db8::1"], "10.0.0.1"],
  [["127.0.0.1", "::1", "fe80::1", "fd00::1", "2001:db8::1"], "2001:db8::1"],
  [["::1", "169.254.0.1", "fe80::1", "febf::1", "fd00::1"], "fd00::1"],
  [["127.0.0.1", "::1", "fe80::1"], undefined],
])("outsideAddress() of %j is %p", (addresses, expected) => {
  expect(outsideAddress(own(...addresses), both)).toBe(expected);
});

test("outsideAddress() is one by which somebody is listened to", () => {
  expect(outsideAddress(own("10.0.0.1", "fd00::1"), new Set(["ipv6"]))).toBe("fd00::1");
  expect(outsideAddress(own("fd00::1"), new Set(["ipv4"]))).toBeUndefined();
});

test("ownAddresses() are found without the socket that tells of them all", () => {
  const module = join(import.meta.dir, "../../../src/platform/own-addresses.ts");
  const { unix, ipv4, ipv6 } = addressFamilies;
  const script = `import { ownAddresses } from ${JSON.stringify(module)}; console.log(JSON.stringify(ownAddresses()))`;
  const command = [...underRestrictions({ families: [unix, ipv4, ipv6] }), process.execPath, "-e", script];
  const { stdout } = Bun.spawnSync(command, { stderr: "inherit" });
  expect(sorted(JSON.parse(stdout.toString()))).toEqual(sorted(ownAddresses()));
});
