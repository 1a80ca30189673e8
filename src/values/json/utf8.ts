// Checks byte strings for UTF-8.

/** Where the character of several bytes that begins at `at` ends; -1 if there is none. */
export function utf8End(text: string, at: number): number {
  const first = text.charCodeAt(at);
  if (first < 0xc2 || first > 0xf4) return -1;
  const end = at + (first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);
  // The range of the second byte excludes overlong forms, surrogates, and what is beyond U+10FFFF.
  const second = text.charCodeAt(at + 1);
  if (second < (first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80)) return -1;
  if (second > (first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf)) return -1;
  for (let next = at + 1; next < end; next++) if ((text.charCodeAt(next) & 0xc0) !== 0x80) return -1;
  return end;
}

/** Whether all of the byte string is valid UTF-8. */
export function isUtf8(text: string): boolean {
  let at = 0;
  while (at >= 0 && at < text.length) at = text.charCodeAt(at) < 0x80 ? at + 1 : utf8End(text, at);
  return at >= 0;
}
