import { expect, test } from "bun:test";
import { byteStringOf, bytesOf } from "../../src/base/byte-strings.ts";
import { blockingReplyInResp2 } from "../../src/resp/blocking-replies.ts";

test.each([
  ["a timeout", "_\r\n", "*-1\r\n"],
  ["an error", "-UNBLOCKED x\r\n", "-UNBLOCKED x\r\n"],
  ["an element that looks like RESP3", "$6\r\n_\r\n,1\xff\r\n", "$6\r\n_\r\n,1\xff\r\n"],
  ["a score", "*3\r\n$1\r\nz\r\n$1\r\nm\r\n,1.5\r\n", "*3\r\n$1\r\nz\r\n$1\r\nm\r\n$3\r\n1.5\r\n"],
  [
    "streams",
    "%2\r\n$1\r\na\r\n*1\r\n*2\r\n$3\r\n1-1\r\n_\r\n$1\r\nb\r\n*0\r\n",
    "*2\r\n*2\r\n$1\r\na\r\n*1\r\n*2\r\n$3\r\n1-1\r\n*-1\r\n*2\r\n$1\r\nb\r\n*0\r\n",
  ],
])("blockingReplyInResp2() converts %s", (_name, resp3, resp2) => {
  expect(byteStringOf(blockingReplyInResp2(bytesOf(resp3)))).toBe(resp2);
});
