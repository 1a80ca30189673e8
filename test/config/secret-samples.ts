// Valid values for the options that are secrets.

import { clusterTokenText, gatewayTokenText } from "../../src/config/tokens.ts";

/** Different words give different values. A token has a form of its own, and any other secret is the word itself. */
export function secretFor(name, word) {
  const bytes = (length) => Buffer.alloc(length, word);
  if (name === "cluster-token") return clusterTokenText(bytes(32));
  if (name !== "gateway-token") return word;
  const [id, password] = [6, 24].map((length) => bytes(length).toString("hex"));
  return gatewayTokenText({ id, publicKey: bytes(65), password, user: word });
}

/** The flags without which the option is refused. */
export function flagsFor(name) {
  return name === "gateway-token" ? ["--role", "gateway", "--join", "a:1"] : [];
}
