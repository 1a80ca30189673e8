// The request parser for tests that want strings, and that keep their chunks.

import { releaseArguments, stringsOf } from "../../src/base/argument-views.ts";
import { RequestParser } from "../../src/resp/request-parser.ts";

export class StringRequestParser extends RequestParser {
  push(chunk) {
    super.push(new Uint8Array(chunk));
  }

  next() {
    const args = super.next();
    if (args === null) return null;
    const strings = stringsOf(args);
    releaseArguments(args);
    return strings;
  }
}
