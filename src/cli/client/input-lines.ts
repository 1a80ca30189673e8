// The lines of commands that `vlot cli` reads from standard input, as editors save them.

import { byteStringOf } from "../../base/byte-strings.ts";
import { usageError } from "../../config/config-error.ts";
import { isUtf16, withoutMark } from "../../config/configuration-file.ts";

/** Byte strings. Throws ConfigError in place of a line that would be run as another command than its author meant. */
export async function* inputLines(): AsyncGenerator<string> {
  let begun = "";
  for await (const chunk of Bun.stdin.stream()) {
    const lines = byteStringOf(chunk).split("\n");
    lines[0] = begun + lines[0];
    begun = lines.pop()!;
    for (const line of lines) yield checked(line);
  }
  yield checked(begun);
}

/** Any line may begin with a byte order mark, because files can be concatenated. */
function checked(line: string): string {
  if (isUtf16(line) || line.slice(0, 2).includes("\0"))
    throw usageError("standard input is in UTF-16: save it as UTF-8");
  // The later commands would become arguments of the first, such as keys of a DEL.
  if (
    line.trim().includes("\r") &&
    line
      .replace(/"(?:\\.|[^"\\])*"|'(?:\\'|[^'])*'/gs, "_")
      .trim()
      .includes("\r")
  )
    throw usageError("standard input has CR line endings: save it with LF or CRLF line endings");
  return withoutMark(line);
}
