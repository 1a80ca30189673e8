// A place for immutable objects: a prefix in an S3 bucket, or a directory. It does not know what the objects contain.

/** An object in a listing. */
export interface StoredObject {
  /** Relative to the store's URL, with `/` between its parts. */
  readonly key: string;
  readonly sizeBytes: number;
  /** Its storage class, such as Glacier, allows no reading until an operator restores the object. */
  readonly isOffline?: boolean;
}

/** The object with a key that is relative to `prefix`. */
export function withoutPrefix(object: StoredObject, prefix: string): StoredObject {
  return { ...object, key: object.key.slice(prefix.length) };
}

/** Every method retries temporary failures a few times with backoff, and then rejects with StoreError. */
export interface ObjectStore {
  /** For messages; it never contains credentials. */
  readonly url: string;
  /** Stores an object whole or not at all, durably. An object that exists is left as it is, and the result is false. */
  put(key: string, bytes: Uint8Array): Promise<boolean>;
  /** The whole object, never a part of it; null when it does not exist. */
  get(key: string): Promise<Uint8Array | null>;
  /** All objects at any depth under `folder` ("" or a path that ends with `/`) whose keys sort after `startAfter` and before `endBefore`, sorted by key. */
  list(folder: string, startAfter?: string, endBefore?: string): Promise<readonly StoredObject[]>;
  /** Removing an object that does not exist is no error. */
  remove(key: string): Promise<void>;
}

/** A store is unreachable or has refused a request. The message names the operation, the object and the cause, and never a credential. */
export class StoreError extends Error {}

/** The object exists, but is offline (`StoredObject.isOffline`). */
export class StoreOfflineError extends StoreError {}

/** For messages about offline objects. */
export const offlineAdvice =
  "restore such objects with aws s3api restore-object, and exclude the prefix from the bucket's transition rules";
