// Certificates for a test, made when it runs: an authority, and whatever it is to sign.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type IssuedCertificate, makeAuthority, makeCertificate } from "../../src/tls/authority.ts";
import type { ClientTls } from "./client-socket.ts";
import type { Place } from "./scenario.ts";

const dayMs = 86_400_000;

/** Paths of a certificate and its key. */
export interface CertificatePaths {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateOptions {
  readonly hosts?: readonly string[];
  /** The name of its files without it. */
  readonly commonName?: string;
  /** From now on; negative for one that has expired. */
  readonly days?: number;
}

export class TestAuthority {
  /** Path of its certificate. */
  readonly ca: string;
  readonly #issued: IssuedCertificate;
  readonly #folder: string;

  /** Its files lie in the place's folder, in one of its own called `name`. */
  constructor(place: Place, name = "authority") {
    const nowMs = Date.now();
    this.#folder = join(place.folder, name);
    this.#issued = makeAuthority({ name, fromMs: nowMs - 90 * dayMs, untilMs: nowMs + 90 * dayMs });
    mkdirSync(this.#folder);
    this.ca = join(this.#folder, "ca.crt");
    writeFileSync(this.ca, this.#issued.certificate);
  }

  /** Signs a certificate called `name`, or a new one in the place of the last. */
  issue(
    name: string,
    { hosts = ["127.0.0.1"], commonName = name, days = 60 }: CertificateOptions = {},
  ): CertificatePaths {
    const nowMs = Date.now();
    const wish = { name: commonName, hosts, fromMs: nowMs - 60 * dayMs, untilMs: nowMs + days * dayMs };
    const { certificate, key } = makeCertificate(this.#issued, wish);
    const paths = { cert: join(this.#folder, `${name}.crt`), key: join(this.#folder, `${name}.key`) };
    writeFileSync(paths.cert, certificate);
    writeFileSync(paths.key, key);
    return paths;
  }

  /** Flags of a node with a certificate of this authority. */
  flags(name = "node", options?: CertificateOptions): string[] {
    const { cert, key } = this.issue(name, options);
    return ["--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", this.ca];
  }

  /** What a client says that trusts this authority, and has a certificate unless `name` is null. */
  client(name: string | null = "client", options?: CertificateOptions): ClientTls {
    const ca = readFileSync(this.ca, "utf8");
    if (name === null) return { ca };
    const { cert, key } = this.issue(name, options);
    return { ca, cert: readFileSync(cert, "utf8"), key: readFileSync(key, "utf8") };
  }
}
