// The length of a number in decimal notation.

/** How many decimal digits a safe integer of 1 or more has. */
export function decimalDigits(value: number): number {
  let digits = 1;
  let bound = 10;
  while (value >= bound) {
    bound *= 10;
    digits++;
  }
  return digits;
}
