// Converts the reply of a blocking command from RESP3 to RESP2, for a node that has made it without knowing the client's protocol.

import { bytesOf, byteStringOf } from "../base/byte-strings.ts";

/** `encoded` is the whole reply of a command that has blocked: nil is always the nil array there, and the only map is that of streams. */
export function blockingReplyInResp2(encoded: Uint8Array): Uint8Array {
  const text = byteStringOf(encoded);
  const parts: string[] = [];
  const convert = (at: number): number => {
    const next = text.indexOf("\r\n", at) + 2;
    const line = text.slice(at + 1, next - 2);
    const kind = text[at];
    if (kind === "*" || kind === "%") {
      parts.push(`*${line}\r\n`);
      let end = next;
      for (let left = Number(line); left > 0; left--) {
        if (kind === "%") parts.push("*2\r\n");
        end = convert(kind === "%" ? convert(end) : end);
      }
      return end;
    }
    const end = kind === "$" && line !== "-1" ? next + Number(line) + 2 : next;
    if (kind === ",") parts.push(`$${line.length}\r\n${line}\r\n`);
    else parts.push(kind === "_" ? "*-1\r\n" : text.slice(at, end));
    return end;
  };
  convert(0);
  return bytesOf(parts.join(""));
}
