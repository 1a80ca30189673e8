// A path with a wrong MTU delivers small packets, and drops large ones without an error. A connection on it works until its first large
// message, and is silent from then on. A message with this text tests a path for that.

/** It fills a jumbo frame, and is within the 16 kB that a server takes before a login. */
export const largeText: string = "x".repeat(10_000);
