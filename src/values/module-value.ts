// What the types have in common that are a module's in Redis. They share one RDB format, in which the module's id precedes the value.

import { uint64Of } from "../base/numbers/uint64.ts";
import type { Collection } from "./collections/collection.ts";
import { moduleFormat, moduleIdOf, readModuleId, skipParts } from "./rdb/module.ts";
import { LeftOut, type ValueFormat } from "./rdb/value-format.ts";
import { type ModuleCodec, oldestRdbVersion, type TypeRecord } from "./value-type.ts";

/** Redis' number of the type of all modules' values. */
const moduleTypeNumber = 5;

/** The members of a type's record that follow from its module's format. */
export function moduleValueFacts<Typed extends Collection>(
  module: ModuleCodec<Typed>,
): Required<Pick<TypeRecord<Typed>, "digest" | "eventClass" | "module" | "rdb" | "shownName">> {
  return {
    module,
    shownName: module.name,
    eventClass: "d",
    rdb: {
      formatOf: () => moduleFormat,
      versionOf: () => oldestRdbVersion,
      *write(output, value) {
        yield* output.uint64(uint64Of(moduleIdOf(module.name, module.versions.written)));
        yield* module.write(output, value);
        yield* output.length(0);
      },
      readers: () => ({}),
    },
    // None of these modules adds anything to Redis' digest.
    digest: { typeNumber: moduleTypeNumber, add: () => undefined },
  };
}

/** Reads the value of any module. It is left out unless one of `records` can read it at the input's feature level. */
export function moduleValueReader(records: readonly TypeRecord[]): ValueFormat {
  return function* (input) {
    const { name, version } = yield* readModuleId(input);
    const module = records.find((each) => each.module?.name === name && each.level <= input.level)?.module;
    const isKnown =
      module !== undefined && version >= module.versions.oldest && version <= module.versions.newest;
    const value = isKnown ? yield* module.read(input, version) : null;
    yield* skipParts(input);
    const cause = isKnown ? "malformed, or beyond the limits" : `unknown format version ${version}`;
    return value ?? new LeftOut(module === undefined ? name : `${name} (${cause})`);
  };
}
