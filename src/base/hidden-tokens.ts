// A message quotes what the operator has given, and a token may have been given in the place of a path, an address or an option's name.

/** The forms of config/tokens.ts, also with a few characters missing. */
const token = /(vlot_(?:cluster|gateway)_)[\w-]{36,}/g;

/** `message` with only the prefix of each token. */
export function withoutTokens(message: string): string {
  return message.replace(token, "$1...");
}
