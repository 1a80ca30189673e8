// Characters that a terminal interprets instead of showing them: control characters, format characters such as U+202E, which reverses
// the text that follows, and separators of lines.

const controlCharacter = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** `text` on one line, with `\x1b`, `\u202e` and the like in the place of those characters. */
export function escapeControls(text: string): string {
  return text.replace(controlCharacter, (char) =>
    char <= "\xff" ? `\\x${hexOf(char, 2)}` : unicodeEscapeOf(char),
  );
}

/** As `escapeControls`, but line feeds stay, and all escapes are those of JSON. So a JSON text keeps its value. */
export function escapeControlsInLines(text: string): string {
  return text.replace(controlCharacter, (char) => (char === "\n" ? char : unicodeEscapeOf(char)));
}

function unicodeEscapeOf(char: string): string {
  return char.replace(/[^]/g, (unit) => `\\u${hexOf(unit, 4)}`);
}

function hexOf(unit: string, digits: number): string {
  return unit.charCodeAt(0).toString(16).padStart(digits, "0");
}
