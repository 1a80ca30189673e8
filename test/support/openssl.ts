// Certificates that the program openssl makes, as operators have them.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Null where it is not installed. */
export const opensslPath = Bun.which("openssl");

export const ecKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"];
export const authorityExtensions = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign"];

export interface OpensslWish {
  /** The name of the issuer's files; self-signed without it. */
  readonly issuer?: string;
  /** Lines of openssl's configuration. */
  readonly extensions?: readonly string[];
  readonly subject?: string;
  readonly key?: readonly string[];
  readonly days?: number;
}

export class Openssl {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  /** Gives the file's path. */
  write(name: string, text: string): string {
    writeFileSync(this.path(name), text);
    return this.path(name);
  }

  /** Its standard output; throws if it fails. */
  run(args: readonly string[], input = ""): string {
    const { success, stdout, stderr } = Bun.spawnSync(["openssl", ...args], {
      cwd: this.folder,
      stdin: Buffer.from(input),
    });
    if (!success) throw new Error(`openssl ${args.join(" ")}: ${stderr.toString()}`);
    return stdout.toString();
  }

  /** Writes `<name>.crt` and `<name>.key`. */
  issue(name: string, wish: OpensslWish = {}): void {
    const { issuer, extensions = [], subject = `/CN=${name}`, key = ecKey, days = 60 } = wish;
    const request = this.run(["req", ...key, "-nodes", "-keyout", `${name}.key`, "-utf8", "-subj", subject]);
    const signer =
      issuer === undefined
        ? ["-signkey", `${name}.key`]
        : ["-CA", `${issuer}.crt`, "-CAkey", `${issuer}.key`, "-CAcreateserial"];
    const extra =
      extensions.length === 0 ? [] : ["-extfile", this.write("extensions", extensions.join("\n"))];
    this.run(["x509", "-req", ...signer, ...extra, "-days", String(days), "-out", `${name}.crt`], request);
  }
}
