// The certificate of this process and the TLS settings that follow from it. The files are checked for changes on a new connection,
// at most once a second, so replacing them needs no further step. Unusable files are logged, and the last usable ones stay in use.
// That includes a replacement which peers would refuse for a reason that does not apply to the certificate in use.
// With a token, links use its keys instead, and so do clients if there are no files.

import type { X509Certificate } from "node:crypto";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import { type Config, linkEncryptionIn, linkEncryptionOf, type OptionReader } from "../config/config.ts";
import { requiresToken, tokenIdsOf } from "../config/link-security.ts";
import type { OptionValue } from "../config/options.ts";
import { clusterTokensIn } from "../config/tokens.ts";
import { type Fault, faultsOf, type Use, usageFault } from "./certificate-checks.ts";
import { namesIn } from "./certificate-fields.ts";
import {
  CertificateError,
  type KeyPair,
  readAuthorities,
  readKeyPair,
  stateOfFiles,
} from "./certificate-files.ts";
import { type Exit, exitOf, type ExitStep } from "./dial.ts";
import { ownHostsOf } from "./own-hosts.ts";
import {
  type ContextOptions,
  type Demand,
  type HttpsOptions,
  httpsOptionsOf,
  makeUpgrade,
  type Upgrade,
} from "./secure-context.ts";
import { type ClientSettings, type Entrance, gatewayExitSteps, TokenContexts } from "./token-contexts.ts";

export interface SecurityOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when `https` has changed. */
  readonly renewed?: () => void;
}

/** The contents of the certificate files, and the TLS contexts made from them. */
interface Materials {
  /** The state of the files before they were read. */
  readonly filesState: string;
  /** One for everybody, or a second one for nodes that are connected to. */
  readonly keyPairs: readonly KeyPair[];
  readonly uses: readonly Use[];
  /** For connections that others open. */
  readonly entrance: Upgrade;
  readonly https: HttpsOptions;
  /** For outgoing connections. */
  readonly exit: ContextOptions;
}

/** Whom a process connects to, and as who. */
export type ExitPurpose = "link" | "user" | "outside";

/** Options from which the materials follow. */
const fileOptions = [
  "tls-cert-file",
  "tls-key-file",
  "tls-client-cert-file",
  "tls-client-key-file",
  "tls-ca-cert-file",
  "tls-ca-cert-dir",
] as const;
const otherOptions = [
  "tls-key-file-pass",
  "tls-client-key-file-pass",
  "tls-auth-clients",
  "tls-cluster",
  "tls-replication",
  "tls-protocols",
  "tls-ciphers",
  "tls-prefer-server-ciphers",
  "tls-session-caching",
  "tls-session-cache-timeout",
  "cluster-token",
  "cluster-password",
  "gateway-token",
] as const;
const demands: Readonly<Record<OptionValue<"tls-auth-clients">, Demand>> = {
  no: "nothing",
  optional: "certificate",
  yes: "valid certificate",
};

const pollIntervalMs = 1000;
const dayMs = 86_400_000;
const warningDays = 30;

/** One for each process. */
export class Security {
  readonly #options: SecurityOptions;
  #materials: Materials | null = null;
  /** What follows from options that are about to be set. */
  #approved: Materials | null = null;
  #tokens: TokenContexts | null = null;
  /** What `#tokens` was made from. */
  #tokensSource = "";
  /** They are made when they are first needed. */
  readonly #exits = new Map<
    ExitPurpose,
    { readonly steps: readonly ExitStep[]; readonly exit: Exit | null }
  >();
  #hasBegun = false;
  #polledAtMs = 0;
  /** The last problem with the files, so that it is logged only once. */
  #problem = "";
  /** The same for hosts that were connected to without encryption. */
  readonly #unencrypted = new Map<string, string>();
  /** Called when the certificates or TLS settings have changed. */
  onChange: (() => void) | null = null;
  /** Where other nodes reach this one; null until it is a member of a cluster. */
  ownHost: string | null = null;

  /** Reads the files, or throws CertificateError. */
  constructor(options: SecurityOptions) {
    this.#options = options;
    const { config } = options;
    this.#use(materialsOf((name) => config.get(name)));
    const problem =
      config.origin("tls-auth-clients").kind === "default" ? null : unverifiable((name) => config.get(name));
    if (problem !== null) throw new CertificateError(problem);
    config.judge(["tls-auth-clients"], unverifiable);
    const names = [...fileOptions, ...otherOptions];
    config.judge(names, (proposed) => this.#faultOf(proposed));
    for (const name of names) config.onChange(name, () => this.#use(this.#approved));
  }

  /** Starts to log which certificate is in use, and when it expires. */
  begin(): void {
    this.#hasBegun = true;
    const ids = tokenIdsOf(this.#options.config);
    if (ids.length > 0)
      this.#options.logger.notice(`Links use the token with the id ${ids.join(", or else ")}`);
    this.#describe();
    this.#watchExpiry();
  }

  /** Until the first certificate in use ends, negative when it has; null without one. */
  get expiresInSeconds(): number | null {
    this.#poll();
    if (this.#materials === null) return null;
    const firstMs = Math.min(...this.#materials.keyPairs.map(({ expiresAtMs }) => expiresAtMs));
    return Math.floor((firstMs - this.#options.clock.wallMs()) / 1000);
  }

  /** Why the files on disk are not in use; "" when they are. */
  get reloadError(): string {
    this.#poll();
    return this.#problem;
  }

  /** The certificates in use: as a server, and with encrypted links also as a client. */
  get uses(): readonly Use[] {
    this.#poll();
    return this.#materials?.uses ?? [];
  }

  /** For the HTTP ports; null without a certificate. */
  get https(): HttpsOptions | null {
    this.#poll();
    return this.#https;
  }

  get #https(): HttpsOptions | null {
    return this.#materials?.https ?? this.#tokens?.https ?? null;
  }

  /** For a connection that asks for the token `tokenId`, or for none; null if it cannot have TLS. */
  entranceFor(tokenId: string | undefined, isOnTlsPort: boolean): Entrance | null {
    this.#poll();
    if (tokenId !== undefined && this.#tokens !== null) return this.#tokens.entranceFor(tokenId);
    if (this.#materials === null) return this.#tokens?.clientEntrance ?? null;
    // Other nodes connect to the plain port.
    const isOffered = isOnTlsPort || linkEncryptionOf(this.#options.config) !== "no";
    return isOffered ? { upgrade: this.#materials.entrance } : null;
  }

  /** Whether a client with an invalid certificate, or with none, may connect. */
  isWelcome(hasShownOne: boolean, isCertified: boolean): boolean {
    const wanted = this.#materials === null ? "no" : this.#options.config.get("tls-auth-clients");
    return isCertified || wanted === "no" || (wanted === "optional" && !hasShownOne);
  }

  /** Clients have no other way in than with a certificate. */
  get needsCertificate(): boolean {
    const { config } = this.#options;
    return config.get("port") === 0 && config.get("tls-port") !== 0 && !this.isWelcome(false, false);
  }

  /** The user names in a client's valid certificate, according to tls-auth-clients-user. */
  usersNamedBy({ raw }: X509Certificate): readonly string[] {
    const kind = this.#options.config.get("tls-auth-clients-user");
    return kind === "off" ? [] : namesIn(raw, kind);
  }

  /** How outgoing connections are encrypted; null when they are not. */
  exitFor(purpose: ExitPurpose): Exit | null {
    return this.#exitFor(purpose).exit;
  }

  /** The same for the links of another thread, which has to make the contexts itself. */
  get linkSteps(): readonly ExitStep[] | null {
    const { steps } = this.#exitFor("link");
    return steps.length === 0 ? null : steps;
  }

  #exitFor(purpose: ExitPurpose): { readonly steps: readonly ExitStep[]; readonly exit: Exit | null } {
    const { config } = this.#options;
    const wanted = linkEncryptionOf(config);
    if (wanted !== "no") this.#poll();
    return this.#exits.getOrInsertComputed(purpose, () => {
      const byToken = this.#tokenSteps(purpose);
      const isOnlyToken = byToken.length > 0 && requiresToken(config);
      const byFiles = wanted === "no" || isOnlyToken ? [] : [{ context: this.#materials!.exit }];
      const steps = [...byToken, ...byFiles];
      return { steps, exit: exitOf(steps, wanted === "yes" || isOnlyToken ? undefined : this.#fellBack) };
    });
  }

  #tokenSteps(purpose: ExitPurpose): readonly ExitStep[] {
    const { config } = this.#options;
    if (purpose === "outside") return [];
    if (config.get("role") === "gateway") return gatewayExitSteps(config.get("gateway-token"));
    // A node that asks clients for certificates takes a user's connection only with one.
    if (purpose === "user" && this.needsCertificate) return [];
    return this.#tokens?.exitSteps(purpose === "link") ?? [];
  }

  readonly #fellBack = (host: string, reason: string): void => {
    if (this.#unencrypted.get(host) === reason) return;
    this.#unencrypted.set(host, reason);
    this.#options.logger.notice(`Connections to ${host} are not encrypted: ${reason}`);
  };

  /**
   * What is wrong with the options that `read` gives; null if nothing is. In that case the resulting contexts are kept until the options are
   * set.
   */
  #faultOf(read: OptionReader): string | null {
    try {
      this.#approved = this.#replacement(read);
      return null;
    } catch (error) {
      if (error instanceof CertificateError) return error.message;
      throw error;
    }
  }

  /** Reloads the files; the current ones stay in use if the new ones are unusable. */
  reload(): void {
    const { config, clock, logger } = this.#options;
    this.#polledAtMs = clock.monotonicMs();
    try {
      this.#use(this.#replacement((name) => config.get(name)));
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      if (error.message !== this.#problem) {
        logger.warning(
          `Keeping the current certificate, because the new one cannot be used: ${error.message}`,
        );
      }
      this.#problem = error.message;
    }
  }

  /** As `materialsOf`; also throws CertificateError if the new materials have a fault that those in use do not have. */
  #replacement(read: OptionReader): Materials | null {
    const next = materialsOf(read);
    // When encryption is being switched on or off, there is nothing to compare with.
    if (next?.uses.length !== this.#materials?.uses.length) return next;
    const known = this.#faultsOf(this.#materials);
    const added = this.#faultsOf(next).find(
      ({ kind, role }) => !known.some((fault) => fault.kind === kind && fault.role === role),
    );
    if (added !== undefined) throw new CertificateError(added.text);
    return next;
  }

  /** Whether other nodes would accept this node's certificate at `host`; true without encrypted links. */
  isValidFor(host: string): boolean {
    const faults = faultsOf(this.#materials?.uses ?? [], this.#options.clock.wallMs(), host);
    return faults.every(({ kind }) => kind !== "host");
  }

  #faultsOf(materials: Materials | null): Fault[] {
    return faultsOf(materials?.uses ?? [], this.#options.clock.wallMs(), this.ownHost);
  }

  #poll(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#polledAtMs < pollIntervalMs) return;
    this.#polledAtMs = nowMs;
    const { config } = this.#options;
    // Unusable files are tried again, because they may have been half written.
    const haveFilesChanged =
      this.#materials !== null && this.#materials.filesState !== filesStateOf((name) => config.get(name));
    if (haveFilesChanged || this.#tokensSource !== this.#wantedTokensSource) this.reload();
  }

  #use(materials: Materials | null): void {
    const isNew = printsOf(materials) !== printsOf(this.#materials);
    const https = this.#https;
    this.#materials = materials;
    this.#renewTokens();
    this.#exits.clear();
    this.#problem = "";
    if (isNew) this.#describe();
    if (!Bun.deepEquals(https, this.#https)) this.#options.renewed?.();
    this.onChange?.();
  }

  /** Changes whenever the certificates of the tokens have to. */
  get #wantedTokensSource(): string {
    const { config } = this.#options;
    const text = config.get("cluster-token");
    if (text === "") return "";
    return JSON.stringify([
      text,
      ownHostsOf(config, this.ownHost),
      clientSettingsOf((name) => config.get(name)),
    ]);
  }

  #renewTokens(): void {
    const { config } = this.#options;
    const source = this.#wantedTokensSource;
    if (source === this.#tokensSource) return;
    this.#tokensSource = source;
    const tokens = clusterTokensIn(config.get("cluster-token"));
    const settings = clientSettingsOf((name) => config.get(name));
    this.#tokens =
      tokens.length === 0 ? null : new TokenContexts(tokens, ownHostsOf(config, this.ownHost), settings);
  }

  #describe(): void {
    if (!this.#hasBegun || this.#materials === null) return;
    const { logger } = this.#options;
    for (const { certFile, expiresAtMs } of this.#materials.keyPairs)
      logger.notice(`Using the certificate in ${certFile}, valid until ${dayOf(expiresAtMs)}`);
    const faults = this.#faultsOf(this.#materials).filter(({ kind }) => kind !== "expired");
    for (const text of new Set(faults.map((fault) => fault.text)))
      logger.warning(`TLS connections may fail: ${text}`);
    this.#warnOfExpiry();
  }

  /** Checks the expiry daily, and also whether the files have changed, because there may be no TLS connection for a long time. */
  #watchExpiry(): void {
    this.#options.clock.after(dayMs, () => {
      this.#poll();
      this.#warnOfExpiry();
      this.#watchExpiry();
    });
  }

  #warnOfExpiry(): void {
    const { clock, logger } = this.#options;
    for (const { certFile, expiresAtMs } of this.#materials?.keyPairs ?? []) {
      const days = Math.floor((expiresAtMs - clock.wallMs()) / dayMs);
      const day = dayOf(expiresAtMs);
      if (days < 0)
        logger.warning(
          `The certificate in ${certFile} expired on ${day}, so clients and peers may reject it: replace the file`,
        );
      else if (days < warningDays)
        logger.warning(`The certificate in ${certFile} expires in ${days} days, on ${day}: replace the file`);
    }
  }
}

/** `Security.uses` of a process that starts with `config`. Throws CertificateError. */
export function usesOf(config: Config): readonly Use[] {
  return materialsOf((name) => config.get(name))?.uses ?? [];
}

function dayOf(wallMs: number): string {
  return new Date(wallMs).toISOString().slice(0, 10);
}

function printsOf(materials: Materials | null): string {
  return (materials?.keyPairs ?? []).map(({ fingerprint }) => fingerprint).join();
}

/** Null when no connection is to be encrypted; throws CertificateError when one could not be. */
function materialsOf(read: OptionReader): Materials | null {
  const certFile = read("tls-cert-file");
  const keyFile = read("tls-key-file");
  const areLinksEncrypted = linkEncryptionIn(read) !== "no";
  if ((read("tls-port") === 0 && !areLinksEncrypted) || servesClientsByToken(read)) return null;
  if (certFile === "" || keyFile === "")
    throw new CertificateError(
      `${areLinksEncrypted ? "tls-cluster" : "tls-port"} needs a certificate: set tls-cert-file and tls-key-file`,
    );
  const filesState = filesStateOf(read);
  const keyPair = readKeyPair({ certFile, keyFile, password: utf8Of(read("tls-key-file-pass")) });
  const demand = demands[read("tls-auth-clients")];
  const place = { file: read("tls-ca-cert-file"), directory: read("tls-ca-cert-dir") };
  const authorities = readAuthorities(place, areLinksEncrypted || demand !== "nothing" ? ["client"] : []);
  if ((areLinksEncrypted || demand !== "nothing") && authorities.length === 0) {
    throw new CertificateError(
      areLinksEncrypted
        ? "tls-cluster needs tls-ca-cert-file or tls-ca-cert-dir to verify the certificates of other nodes"
        : "tls-auth-clients needs tls-ca-cert-file or tls-ca-cert-dir to verify client certificates; or set tls-auth-clients no",
    );
  }
  const common = { keyPair, authorities, ...clientSettingsOf(read) };
  // Nodes connect to the same port as clients, and must be asked for their certificates.
  const asked = areLinksEncrypted && demand === "nothing" ? "certificate" : demand;
  const shownToNodes = clientKeyPair(read) ?? keyPair;
  const ofServers = areLinksEncrypted ? readAuthorities(place, ["server"]) : authorities;
  const exit: ContextOptions = {
    ...common,
    keyPair: shownToNodes,
    authorities: ofServers,
    demand: "valid certificate",
  };
  const uses: readonly Use[] = areLinksEncrypted
    ? [
        { keyPair, role: "server", authorities: ofServers },
        { keyPair: shownToNodes, role: "client", authorities },
      ]
    : [{ keyPair, role: "server", authorities: null }];
  if (areLinksEncrypted) demandUsages(uses);
  return {
    filesState,
    keyPairs: [...new Set([keyPair, shownToNodes])],
    uses,
    entrance: makeUpgrade({ ...common, demand: asked }),
    https: httpsOptionsOf(common),
    exit,
  };
}

/** Whether the certificate for clients is that of the token. */
function servesClientsByToken(read: OptionReader): boolean {
  const hasFiles = fileOptions.some((name) => read(name) !== "");
  return read("cluster-token") !== "" && !hasFiles && linkEncryptionIn(read) === "no";
}

/** The default of `tls-auth-clients` is ignored for the token's certificate, but an explicit `yes` must not be. */
function unverifiable(read: OptionReader): string | null {
  return read("tls-auth-clients") === "yes" && read("tls-port") !== 0 && servesClientsByToken(read)
    ? "tls-auth-clients yes needs tls-cert-file, tls-key-file and tls-ca-cert-file: a cluster-token issues no certificates for clients"
    : null;
}

function clientSettingsOf(read: OptionReader): ClientSettings {
  return {
    protocols: read("tls-protocols"),
    ciphers: read("tls-ciphers"),
    prefersOwnCiphers: read("tls-prefer-server-ciphers"),
    sessionSeconds: read("tls-session-caching") ? read("tls-session-cache-timeout") : 0,
  };
}

/**
 * Without these usages no link between nodes can be opened. Refusing to start stops a rolling restart at its first node, while the majority
 * still runs.
 */
function demandUsages(uses: readonly Use[]): void {
  for (const { keyPair, role } of uses) {
    const fault = usageFault(keyPair.certificates[0], role);
    if (fault === null) continue;
    const other =
      role === "client" ? ", or set tls-client-cert-file and tls-client-key-file to one that has it" : "";
    throw new CertificateError(
      `the certificate in ${keyPair.certFile} ${fault}, which links between nodes need: have it issued with that usage${other}`,
    );
  }
}

/** Options hold one character for each byte. */
function utf8Of(option: string): string {
  return Buffer.from(option, "latin1").toString("utf8");
}

function filesStateOf(read: OptionReader): string {
  return stateOfFiles(fileOptions.map((name) => read(name)));
}

/** The certificate and key for outgoing connections, if they differ from the server's. */
function clientKeyPair(read: OptionReader): KeyPair | null {
  const certFile = read("tls-client-cert-file");
  const keyFile = read("tls-client-key-file");
  if (certFile === "" && keyFile === "") return null;
  if (certFile === "" || keyFile === "")
    throw new CertificateError("tls-client-cert-file and tls-client-key-file must be set together");
  return readKeyPair({ certFile, keyFile, password: utf8Of(read("tls-client-key-file-pass")) });
}
