// What a node lets a gateway do with its options, whatever the user may do. With the nodes' password, a gateway could act as a node.

import { byteStringOf } from "../../base/byte-strings.ts";
import { findOption } from "../../config/options.ts";
import { isErrorReply, textsIn } from "../../engine/slots/encoded-replies.ts";
import { encodedTexts, pairsOf } from "../protocol.ts";

/** The first option in the arguments of CONFIG SET that each node has for itself. It would change on the leader alone. */
export function optionOfOneNodeIn(args: readonly string[]): string | undefined {
  return pairsOf(args.slice(2)).find(([name]) => {
    const row = findOption(name);
    return row !== undefined && row.scope !== "cluster" && row.name !== "requirepass";
  })?.[0];
}

/** A reply to CONFIG GET without the secret options, in RESP2. */
export function withoutSecrets(encoded: Uint8Array): Uint8Array {
  const reply = byteStringOf(encoded);
  if (isErrorReply(reply)) return encoded;
  const pairs = pairsOf(textsIn(reply));
  return encodedTexts(pairs.filter(([name]) => findOption(name)?.secret !== true).flat());
}
