import { expect, test } from "bun:test";
import { BudgetError } from "../../src/base/budget.ts";
import { byteStringOf } from "../../src/base/byte-strings.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";

const megabyte = 1024 * 1024;
const refused = "-OOM command needs [^\r]+\r\n";
const dropped = "-ERR The command was run, but its reply was dropped[^\r]+\r\n";

/** A buffer with an earlier reply, in a process that has `limitBytes` for it. */
function guarded(limitBytes, isLogged, copyCount = 0) {
  const buffer = new ReplyBuffer(Infinity, copyCount);
  const memory = {
    get spareBytes() {
      return limitBytes - buffer.sizeBytes;
    },
    take: (bytes) => bytes <= memory.spareBytes,
    collectGarbage: () => undefined,
  };
  buffer.simple("before");
  buffer.guard.begin(memory, isLogged ? "level-19-write" : "read");
  return buffer;
}

function expectReply(buffer, pattern) {
  buffer.guard.end();
  buffer.simple("after");
  const text = byteStringOf(buffer.takeAll().subarray(0, 1000));
  expect(text).toMatch(new RegExp(`^\\+before\r\n${pattern}\\+after\r\n$`));
}

function write(buffer, totalBytes, length = 1000) {
  const bytes = Buffer.alloc(length, "x");
  const text = byteStringOf(bytes);
  const count = Math.ceil(totalBytes / length);
  buffer.array(count);
  for (let at = 0; at < count; at++) {
    if (at % 2 === 0) buffer.bulk(text);
    else buffer.bulkSlice(bytes, 0, length);
  }
}

const lengths = [100, 60_000, 200_000, 2 * megabyte];

test.each(lengths)("a read that does not fit is stopped and gets OOM: elements of %i bytes", (length) => {
  const buffer = guarded(3 * megabyte, false);
  expect(() => write(buffer, 8 * megabyte, length)).toThrow(BudgetError);
  expectReply(buffer, refused);
});

test.each(lengths)("a logged command goes on without its reply: elements of %i bytes", (length) => {
  const buffer = guarded(3 * megabyte, true);
  write(buffer, 8 * megabyte, length);
  buffer.error("ERR an element");
  expect(buffer.sizeBytes).toBeLessThan(megabyte / 4);
  expectReply(buffer, dropped);
  expect(buffer.errorCount).toBe(1);
});

test("only the elements of a transaction that do not fit become errors", () => {
  const buffer = guarded(2 * megabyte, true);
  buffer.array(3);
  for (const [bytes, mayWrite] of [
    [3 * megabyte, false],
    [0, true],
    [3 * megabyte, true],
  ]) {
    buffer.guard.beginElement();
    write(buffer, bytes);
    buffer.guard.endElement(mayWrite);
  }
  expectReply(buffer, `\\*3\r\n${refused}\\*0\r\n${dropped}`);
});

test("a reply needs memory for its copies too", () => {
  const buffer = guarded(3 * megabyte, false, 1);
  write(buffer, 2 * megabyte);
  expectReply(buffer, refused);
});

test("a draft has the limit of its reply", () => {
  const buffer = guarded(0, true);
  const draft = ReplyBuffer.draftOf(buffer);
  write(draft, 2 * megabyte);
  buffer.appendDraft(draft);
  expectReply(buffer, dropped);
});

test.each([
  [false, 60_000],
  [true, 900_000],
])("a small reply needs no spare memory: logged %p", (isLogged, bytes) => {
  const buffer = guarded(-megabyte, isLogged, 1);
  write(buffer, bytes);
  buffer.guard.end();
  expect(buffer.sizeBytes).toBeGreaterThan(bytes);
});
