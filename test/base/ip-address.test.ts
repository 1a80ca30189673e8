import { expect, test } from "bun:test";
import { isIP } from "node:net";
import { isIpAddress } from "../../src/base/ip-address.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { sized } from "../support/long-tests.ts";

test("isIpAddress() tells addresses from names", () => {
  for (const address of ["127.0.0.1", "255.255.255.255", "::", "::1", "fe80::1%eth0", "::ffff:10.0.0.1"])
    expect(isIpAddress(address)).toBeTrue();
  for (const name of [
    "",
    "localhost",
    "node-1",
    "1.2.3",
    "1.2.3.256",
    "01.2.3.4",
    "1.2.3.4::",
    ":::",
    "1:2",
    "fe80::1%",
  ])
    expect(isIpAddress(name)).toBeFalse();
});

test("isIpAddress() agrees with Node about whatever looks like an address", () => {
  const pieces = [
    "::",
    ":",
    ":",
    ":",
    "1.2.3.4",
    "1.2.3.",
    "0",
    "255",
    "ffff",
    "12345",
    "a",
    "g",
    "%",
    "%eth0",
    ".",
  ];
  const random = new SeededRandom(11);
  let accepted = 0;
  const rounds = sized({ quick: 50_000, long: 200_000 });
  for (let round = 0; round < rounds; round++) {
    const text = Array.from({ length: random.below(16) }, () => pieces[random.below(pieces.length)]).join("");
    const isAddress = isIP(text) !== 0;
    if (isIpAddress(text) !== isAddress) throw new Error(`'${text}' is ${isAddress ? "an" : "no"} address`);
    if (isAddress) accepted++;
  }
  expect(accepted).toBeGreaterThan(rounds / 200);
});
