// What can be wrong with the contents of an archive. A store that cannot be reached throws StoreError instead.

export type ArchiveErrorCode =
  | "CORRUPT"
  | "MISSING"
  /** The object is in a storage class that allows no reading. */
  | "OFFLINE"
  /** The object needs a key that was not given. */
  | "WRONG_KEY"
  | "NEWER_FORMAT"
  /** The archive is sound, but does not have what was asked for. */
  | "NOT_ARCHIVED";

/** Its message names the object or the range of entries. */
export class ArchiveError extends Error {
  override readonly name = "ArchiveError";
  readonly code: ArchiveErrorCode;

  constructor(code: ArchiveErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
