// What can be wrong with the bytes of an RDB file or of a DUMP payload, as an error with a stable code.

export type RdbErrorCode =
  /** It does not start as an RDB file does. */
  | "NOT_RDB"
  /** Written by a later Redis than those we know. */
  | "NEWER_FORMAT"
  /** It ends too early. */
  | "TRUNCATED"
  /** Sound, but only a part of what belongs together. */
  | "INCOMPLETE"
  | "DAMAGED"
  /** All of it could be read, but its checksum says that a byte has changed. */
  | "WRONG_CHECKSUM"
  /** Sound, but more than vlot can hold, or written by a release candidate of Redis. */
  | "UNSUPPORTED";

/** The bytes cannot be used; the message names the offset and what was expected there. */
export class RdbError extends Error {
  override readonly name = "RdbError";
  readonly code: RdbErrorCode;
  /** Bytes from the beginning. */
  readonly offset: number;
  /** The message without the place. */
  readonly finding: string;
  /** The file; "" where that is not known. */
  readonly path: string;

  constructor(code: RdbErrorCode, offset: number, finding: string, path = "") {
    const place =
      code === "NOT_RDB" || code === "INCOMPLETE"
        ? path
        : `${path === "" ? "" : `${path} `}at offset ${offset}`;
    super(place === "" ? finding : `${place}: ${finding}`);
    this.code = code;
    this.offset = offset;
    this.finding = finding;
    this.path = path;
  }

  /** The same of the file at `path`. */
  in(path: string): RdbError {
    return new RdbError(this.code, this.offset, this.finding, path);
  }

  /** The same with `advice` behind it, a sentence without its full stop. */
  with(advice: string): RdbError {
    return new RdbError(this.code, this.offset, `${this.finding}. ${advice}`, this.path);
  }
}

const shownBytesMax = 60;

/** A key's name for people: as text, in quotes, what cannot be printed replaced, and shortened. */
export function shownKey(name: string): string {
  const text = Buffer.from(name.slice(0, shownBytesMax), "latin1")
    .toString()
    .replace(/[\p{C}\ufffd]/gu, "?");
  return name.length > shownBytesMax ? `'${text}…'` : `'${text}'`;
}
