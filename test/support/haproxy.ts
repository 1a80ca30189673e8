// Where HAProxy is.

/** Null where it is missing. */
export const haproxyPath = Bun.which("haproxy", { PATH: `${process.env["PATH"]}:/usr/sbin` });
