// The rows of the option table for the continuous archive.

import { inGroup, ranges } from "./option.ts";

export const archiveOptions = inGroup("archive", [
  {
    name: "archive-url",
    type: "string",
    when: "start",
    check: archiveUrlProblem,
    help: "Where the cluster continuously archives its snapshots and its log, for point-in-time restore: s3://bucket/prefix or file:///path. Set the same value on every node. S3 credentials come from the usual AWS variables and files. Empty: no archive.",
  },
  {
    name: "archive-endpoint",
    type: "string",
    when: "start",
    check: endpointProblem,
    sameOn: "none",
    help: "Address of an S3-compatible store other than AWS, such as https://minio.example.com:9000.",
  },
  {
    name: "archive-key-file",
    type: "path",
    when: "start",
    sameOn: "none",
    help: "Encrypts the archive on the node, with AES-256-GCM. The file has one key per line, each 64 hex digits; the first encrypts, and all decrypt. Without its key, an archive cannot be restored.",
  },
  {
    name: "archive-interval",
    type: "integer",
    unit: "ms",
    min: 10,
    max: 3_600_000,
    default: "1000",
    help: "How often new log entries are uploaded while there are writes. If all nodes are lost, so are the writes of up to two intervals. Each upload is one request to the store.",
  },
  {
    name: "archive-retention",
    ...ranges.seconds,
    default: "604800",
    help: "How far back a restore must be possible; the default is 7 days. Objects that only older restores need are deleted. The newest snapshot and the log after it are always kept. 0: delete nothing.",
  },
  {
    name: "archive-backlog-size",
    ...ranges.size,
    default: "1gb",
    sameOn: "none",
    help: "How much extra log a node keeps on its disk while the archive is behind. Beyond this, the archive gets a gap and continues with a new snapshot. Writes never wait for the archive.",
  },
]);

function archiveUrlProblem(text: string): string | null {
  if (text === "" || /^(?:s3:\/\/[^/@:?#\s]+(?:\/|$)|file:\/\/\/)/.test(text)) return null;
  return "must be s3://bucket/prefix or file:///path, without credentials";
}

function endpointProblem(text: string): string | null {
  if (text === "" || (/^https?:\/\/[^/@?#\s]+\/?$/.test(text) && URL.canParse(text))) return null;
  return "must be http://host:port or https://host:port, without credentials or a path";
}
