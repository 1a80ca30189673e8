// The error replies of a query that can no longer read the fork with which it began.

const lost = "TRYAGAIN the query cannot be completed on the data that it began with";

export const forkLosses: Readonly<
  Record<"changed" | "largeDocument" | "manyDocuments" | "memory" | "snapshot", string>
> = {
  changed: `${lost}: a key has changed`,
  largeDocument: `${lost}: a very large document has changed`,
  manyDocuments: `${lost}: too many documents have changed`,
  memory: `${lost}: the node has no memory for the old values of keys that have changed. Send the query again`,
  snapshot: `${lost}: the node has loaded a snapshot`,
};
