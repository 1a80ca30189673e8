// The texts of `cluster-token` and `gateway-token`, and what is derived from them. Each is a prefix, and in base64url a content and the first
// four bytes of its SHA-256:
//
//   vlot_cluster_…   32 random bytes. All keys of the cluster come from them by HKDF
//   vlot_gateway_…   the id of a cluster's token, the public key of its CA, a password, and the name of an ACL user
//
// No message quotes a token.

export interface ClusterToken {
  /** Public: it names the token in TLS handshakes, logs and INFO. */
  readonly id: string;
  readonly secret: Uint8Array;
}

export interface GatewayToken {
  /** The id of the cluster's token. */
  readonly id: string;
  /** An uncompressed point of P-256. */
  readonly publicKey: Uint8Array;
  readonly password: string;
  readonly user: string;
}

export const clusterSecretBytes = 32;
export const gatewayPasswordBytes = 24;
/** The new token and the old one. */
const tokensMax = 2;
const idBytes = 6;
const pointBytes = 65;
const checksumBytes = 4;
const prefixes = { cluster: "vlot_cluster_", gateway: "vlot_gateway_" } as const;
const makers = { cluster: "vlot token", gateway: "vlot token --gateway" } as const;

type Kind = keyof typeof prefixes;

/** The value of `cluster-token` for random bytes. */
export function clusterTokenText(secret: Uint8Array): string {
  return textOf("cluster", secret);
}

/** The value of `gateway-token`. */
export function gatewayTokenText({ id, password, publicKey, user }: GatewayToken): string {
  const parts = [
    Buffer.from(id, "hex"),
    publicKey,
    Buffer.from(password, "hex"),
    Buffer.from(user, "latin1"),
  ];
  return textOf("gateway", Buffer.concat(parts));
}

/** What is wrong with a value of `cluster-token`, or null. */
export function clusterTokenProblem(text: string): string | null {
  const words = wordsOf(text);
  if (words.length > tokensMax) return `give at most ${tokensMax} tokens, separated by a comma`;
  const wrong = words.find((word) => contentOf("cluster", word)?.length !== clusterSecretBytes);
  return wrong === undefined ? null : problemOf("cluster", wrong);
}

/** What is wrong with a value of `gateway-token`, or null. */
export function gatewayTokenProblem(text: string): string | null {
  return text === "" || gatewayTokenIn(text) !== null ? null : problemOf("gateway", text);
}

/** `text` has no problem. */
export function clusterTokensIn(text: string): readonly ClusterToken[] {
  return wordsOf(text).map((word) => {
    const secret = contentOf("cluster", word)!;
    return { id: derived({ secret }, "id", idBytes).toString("hex"), secret };
  });
}

/** Null for a text that is none. */
export function gatewayTokenIn(text: string): GatewayToken | null {
  const content = contentOf("gateway", text.trim());
  const [keyAt, passwordAt] = [idBytes, idBytes + pointBytes];
  const userAt = passwordAt + gatewayPasswordBytes;
  if (content === null || content.length <= userAt) return null;
  return {
    id: content.toString("hex", 0, keyAt),
    publicKey: content.subarray(keyAt, passwordAt),
    password: content.toString("hex", passwordAt, userAt),
    user: content.toString("latin1", userAt),
  };
}

/** Whether the login has the form of those in gateway tokens. */
export function isGatewayTokenLogin(user: string, password: string): boolean {
  return user !== "default" && password.length === 2 * gatewayPasswordBytes && /^[0-9a-f]+$/.test(password);
}

/** Bytes for one purpose, which tell nothing about the token or about those for another purpose. */
export function derived(
  { secret }: Pick<ClusterToken, "secret">,
  purpose: "id" | "authority" | "tickets",
  byteCount: number,
): Buffer {
  const { hkdfSync } = process.getBuiltinModule("node:crypto");
  return Buffer.from(hkdfSync("sha256", secret, "", `vlot cluster-token ${purpose}`, byteCount));
}

function wordsOf(text: string): readonly string[] {
  return text.split(/[,\s]+/).filter((word) => word !== "");
}

function textOf(kind: Kind, content: Uint8Array): string {
  const checksum = new Bun.CryptoHasher("sha256").update(content).digest().subarray(0, checksumBytes);
  return prefixes[kind] + Buffer.concat([content, checksum]).toString("base64url");
}

function contentOf(kind: Kind, word: string): Buffer | null {
  const content = Buffer.from(word.slice(prefixes[kind].length), "base64url").subarray(0, -checksumBytes);
  return textOf(kind, content) === word ? content : null;
}

function problemOf(kind: Kind, word: string): string {
  const other = kind === "cluster" ? "gateway" : "cluster";
  if (word.startsWith(prefixes[other]))
    return `this is a ${other}-token; \`${makers[kind]}\` makes a ${kind}-token`;
  return word.startsWith(prefixes[kind])
    ? "the token is mistyped or incomplete: its checksum is wrong"
    : `this is not a token: make one with \`${makers[kind]}\``;
}
