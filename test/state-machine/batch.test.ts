import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { nobody } from "../../src/engine/call.ts";
import { BatchBuilder } from "../../src/state-machine/batch.ts";
import { forEachCommand } from "../../src/state-machine/batch-reader.ts";

const headerBytes = 48;

type Command = readonly [dbIndex: number, args: readonly string[]];

function build(commands: readonly Command[]): BatchBuilder {
  const builder = new BatchBuilder(headerBytes);
  for (const [dbIndex, args] of commands) builder.add({ dbIndex: dbIndex, args: args, caller: nobody });
  return builder;
}

function commandsOf(body: Uint8Array): Command[] {
  const commands: Command[] = [];
  forEachCommand(body, (dbIndex, args) => commands.push([dbIndex, args]));
  return commands;
}

function roundTrip(commands: readonly Command[]): Command[] {
  return commandsOf(build(commands).record().subarray(headerBytes));
}

const everyByte = String.fromCharCode(...Array.from({ length: 256 }, (_, byte) => byte));

describe("BatchBuilder", () => {
  test("gives back what was added, in order, with database and every byte", () => {
    const commands: Command[] = [
      [0, ["SET", "k", "v"]],
      [15, ["PING"]],
      [3, ["SET", "", everyByte]],
      [0, [everyByte, "", "\0"]],
    ];
    expect(roundTrip(commands)).toEqual(commands);
  });

  test("gives back who asked, and where the command came from", () => {
    const caller = { user: "\xe9mile", noMemory: true, mayRunLong: true };
    const origin = { node: 2 ** 31 - 1, requestId: 2 ** 52 + 3 };
    const call = { dbIndex: 1, args: ["INCR", "k"], caller: nobody };
    const builder = new BatchBuilder(headerBytes);
    for (const item of [{ ...call, caller, origin }, { ...call, origin }, { ...call, caller }, call])
      builder.add(item);
    const found: unknown[] = [];
    forEachCommand(builder.record().subarray(headerBytes), (_dbIndex, args, who, from) =>
      found.push([args, who, from]),
    );
    expect(found).toEqual([
      [call.args, caller, origin],
      [call.args, nobody, origin],
      [call.args, caller, null],
      [call.args, nobody, null],
    ]);
  });

  test("grows for huge arguments, and keeps what was there", () => {
    const huge = everyByte.repeat(5000);
    const commands: Command[] = [
      [0, ["SET", "small", "v"]],
      [0, ["SET", "huge", huge]],
      [0, ["SET", "small", "w"]],
    ];
    expect(roundTrip(commands)).toEqual(commands);
  });

  test("puts very large commands off, and those behind them, but loses neither bytes nor order", () => {
    // In pieces, as they come from a connection, and longer than what is encoded at a time.
    const pieces = Array.from({ length: 70 }, (_, at) => everyByte.slice(at).repeat(8192));
    const huge = pieces.reduce((text, piece) => text + piece, "");
    const commands: Command[] = [
      [0, ["SET", "small", "v"]],
      [3, ["SET", "huge", huge]],
      [0, ["SET", "small", "w"]],
      [4, ["APPEND", "huge", pieces.slice(0, 12).join("")]],
    ];
    const builder = build(commands.slice(0, 3));
    const { sizeBytes } = builder;
    expect(builder.encodeLate()).toBe(true);
    for (const [dbIndex, args] of commands.slice(3)) builder.add({ dbIndex, args, caller: nobody });
    let turns = 1;
    while (builder.encodeLate()) turns++;
    expect(turns).toBeGreaterThan(1);
    expect(builder.sizeBytes).toBe(builder.record().length);
    expect(builder.sizeBytes).toBeGreaterThan(sizeBytes);
    // Not toEqual, which would take minutes to show a difference.
    expect(Bun.deepEquals(commandsOf(builder.record().subarray(headerBytes)), commands)).toBe(true);
  });

  test("forgets with clear() what was put off", () => {
    const huge = everyByte.repeat(2 ** 19);
    const builder = build([
      [0, ["SET", "huge", huge]],
      [0, ["SET", "huge", huge]],
    ]);
    expect(builder.encodeLate()).toBe(true);
    builder.clear();
    expect([builder.count, builder.encodeLate()]).toEqual([0, false]);
    expect(commandsOf(builder.record().subarray(headerBytes))).toEqual([]);
  });

  test("gives back random batches of any size", () => {
    const random = new SeededRandom(1);
    for (let run = 0; run < 50; run++) {
      const commands = Array.from({ length: random.below(200) }, (): Command => {
        const args = Array.from({ length: 1 + random.below(6) }, () =>
          everyByte.slice(random.below(256)).repeat(random.below(4)),
        );
        return [random.below(16), args];
      });
      expect(roundTrip(commands)).toEqual(commands);
    }
  });

  test("begins anew after clear(), also after it held much", () => {
    const builder = build([[0, ["SET", "k", "x".repeat(9 * 1024 * 1024)]]]);
    expect(builder.count).toBe(1);
    expect(builder.sizeBytes).toBeGreaterThan(9 * 1024 * 1024);
    builder.clear();
    expect(builder.count).toBe(0);
    expect(commandsOf(builder.record().subarray(headerBytes))).toEqual([]);
    builder.add({ dbIndex: 1, args: ["GET", "k"], caller: nobody });
    expect(commandsOf(builder.record().subarray(headerBytes))).toEqual([[1, ["GET", "k"]]]);
  });

  test("begins with zeros for a header, whatever the memory held", () => {
    const builder = build([[0, ["SET", "k", "v"]]]);
    builder.record().fill(0xab, 0, headerBytes);
    builder.clear();
    expect(builder.record().subarray(0, headerBytes)).toEqual(Buffer.alloc(headerBytes));
  });

  test("leaves the header's room alone", () => {
    const builder = build([[0, ["SET", "k", "v"]]]);
    builder.record().fill(0xab, 0, headerBytes);
    builder.add({ dbIndex: 0, args: ["GET", "k"], caller: nobody });
    expect(
      builder
        .record()
        .subarray(0, headerBytes)
        .every((byte) => byte === 0xab),
    ).toBe(true);
  });
});

describe("forEachCommand()", () => {
  test("stops at a format or an item that it does not know, and at a cut", () => {
    const body = Uint8Array.from(
      build([[0, ["SET", "k", "value"]]])
        .record()
        .subarray(headerBytes),
    );
    expect(() => commandsOf(Uint8Array.of(2))).toThrow("a batch of a known format");
    expect(() => commandsOf(Uint8Array.of(3, ...body.subarray(1)))).toThrow("a batch of a known format");
    expect(() => commandsOf(Uint8Array.from(body).fill(13, 1, 2))).toThrow("an item of a known kind");
    expect(() => commandsOf(body.subarray(0, body.length - 1))).toThrow();
  });
});
