import { expect, test } from "bun:test";
import { checkListAppend } from "./list-append.ts";

/** `read` has what each list was seen to hold; `times` are those of the call and of the return. */
function transaction(element, read, appended, [calledAt, returnedAt] = [0, 100]) {
  const output = returnedAt === Infinity ? null : Object.values(read);
  return {
    client: Number(element),
    input: { element, read: Object.keys(read), appended },
    output,
    calledAt,
    returnedAt,
  };
}

const verdictOf = (...operations) => checkListAppend(operations).kind;

test("a serial history passes, also with a write whose outcome is unknown", () => {
  const history = [
    transaction("1", { x: [] }, ["x", "y"], [0, 1]),
    transaction("2", {}, ["y"], [2, Infinity]),
    transaction("3", {}, ["x"], [2, Infinity]),
    transaction("4", { x: ["1"], y: ["1", "2"] }, [], [3, 4]),
  ];
  expect(verdictOf(...history)).toBe("linearizable");
});

test.each([
  ["half of a transaction", [transaction("1", {}, ["x", "y"]), transaction("2", { x: ["1"], y: [] }, [])]],
  [
    "half of one whose outcome is unknown",
    [transaction("1", {}, ["x", "y"], [0, Infinity]), transaction("2", { x: ["1"], y: [] }, [])],
  ],
  ["write skew", [transaction("1", { x: [] }, ["y"]), transaction("2", { y: [] }, ["x"])]],
  ["a stale read", [transaction("1", {}, ["x"], [0, 1]), transaction("2", { x: [] }, [], [2, 3])]],
  ["an element of a refused write", [transaction("2", { x: ["1"] }, [])]],
  ["a write that is applied twice", [transaction("1", {}, ["x"]), transaction("2", { x: ["1", "1"] }, [])]],
  [
    "two writes in a different order on each list",
    [
      transaction("1", {}, ["x", "y"]),
      transaction("2", {}, ["x", "y"]),
      transaction("3", { x: ["1", "2"], y: ["2", "1"] }, []),
    ],
  ],
  [
    "a read that sees a later write and misses an earlier one",
    [
      transaction("1", {}, ["x"], [1, 2]),
      transaction("2", {}, ["y"], [3, 4]),
      transaction("3", { x: [], y: ["2"] }, []),
    ],
  ],
])("%s is a violation", (_name, history) => {
  expect(verdictOf(...history)).toBe("violation");
});

test.each([
  [
    "writes",
    [transaction("1", {}, ["x"]), transaction("2", {}, ["y"])],
    [transaction("3", { x: [], y: ["2"] }, [])],
  ],
  [
    "reads",
    [transaction("1", { y: ["3"] }, []), transaction("2", { x: [] }, [])],
    [transaction("3", {}, ["x", "y"])],
  ],
  ["a write and a read", [transaction("1", {}, ["x"]), transaction("2", { x: [] }, [])], []],
])("%s out of order are a violation only if one connection has sent them", (_name, pipeline, others) => {
  expect(verdictOf(...pipeline, ...others)).toBe("linearizable");
  expect(verdictOf(...pipeline.map((each) => Object.assign(each, { client: 0 })), ...others)).toBe(
    "violation",
  );
});
