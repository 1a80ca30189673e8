// Breaks a text into lines for a terminal.

/** Each line begins with `margin` spaces, and has at most `width` columns unless one word is longer. */
export function wrap(text: string, width: number, margin: number): string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of text.split(" ")) {
    if (line !== "" && margin + line.length + 1 + word.length > width) {
      lines.push(" ".repeat(margin) + line);
      line = word;
    } else {
      line = line === "" ? word : `${line} ${word}`;
    }
  }
  return [...lines, " ".repeat(margin) + line];
}
