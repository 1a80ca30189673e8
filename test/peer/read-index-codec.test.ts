import { describe, expect, test } from "bun:test";
import {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
} from "../../src/peer/read-index-codec.ts";

const question = { number: 7, term: 3 };
const answer = { number: 7, index: 2 ** 40, term: 3, wallMs: 1_700_000_000_000 };

describe("the frames of a read index", () => {
  test("come out as they went in", () => {
    expect(decodeQuestion(encodeQuestion(question), 0)).toEqual(question);
    expect(decodeAnswer(encodeAnswer(answer), 0)).toEqual(answer);
  });

  test("are refused with a field too few, too many or out of range, and with a body", () => {
    expect(decodeQuestion([7], 0)).toContain("term is not an integer");
    expect(decodeQuestion([0, 3], 0)).toContain("number is not an integer");
    expect(decodeQuestion([7, 3, 1], 0)).toBe("3 fields instead of 2");
    expect(decodeQuestion([7, 3], 1)).toBe("unexpected frame body");
    expect(decodeAnswer([7, -1, 3, 0], 0)).toContain("index is not an integer");
    expect(decodeAnswer([7, 1, 3, 0.5], 0)).toContain("wall clock is not an integer");
    expect(decodeAnswer([7, 1, 3, 0, 1, 0], 0)).toBe("6 fields instead of 5");
    expect(decodeAnswer([7, 1, 3, 0], 9)).toBe("unexpected frame body");
  });
});
