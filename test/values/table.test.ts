import { expect, test } from "bun:test";
import { oldestLevel } from "../../src/base/version.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { typeRecords, valueTypeNames, valueTypes } from "../../src/values/table.ts";

const hasDuplicates = (items) => new Set(items).size !== items.length;

test("the types keep the positions that snapshots store", () => {
  expect(valueTypeNames.slice(0, 6)).toEqual(["string", "list", "set", "hash", "zset", "stream"]);
});

test("no two types share a snapshot form, an RDB format or a digest number", () => {
  const forms = typeRecords.flatMap(({ snapshot }) => Object.keys(snapshot.readers).map(Number));
  expect(hasDuplicates(forms)).toBe(false);
  expect(forms.filter((form) => form % 4 !== 0 || form < 8)).toEqual([]);
  for (const writer of ["redis", "valkey"]) {
    const formats = typeRecords.flatMap(({ rdb }) => Object.keys(rdb.readers({ kind: "file", writer })));
    expect(hasDuplicates(formats)).toBe(false);
  }
  expect(hasDuplicates(typeRecords.map(({ digest, module }) => module?.name ?? digest.typeNumber))).toBe(
    false,
  );
});

test.each(valueTypeNames)("no %s command writes below the type's feature level", (type) => {
  const record = valueTypes[type];
  const writes = allCommands.filter(
    ({ group, flags }) => group in record.commandGroups && flags.includes("write"),
  );
  expect(writes.length).toBeGreaterThan(0);
  expect(writes.filter(({ level = oldestLevel }) => level < record.level).map(({ name }) => name)).toEqual(
    [],
  );
});
