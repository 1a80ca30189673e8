// The reply of RAFT.RESTART LINKS, as JSON: what decides whether two nodes can link. Its reader may be of another version, so fields may only
// be added.

export interface NodeLinks {
  readonly running: LinkEnd;
  /** With the options that the last check has found on the disk. */
  readonly next: LinkEnd;
  /** Why other nodes would not reach this one any more. */
  readonly addressProblem: string | null;
}

export interface LinkEnd {
  /** As it is announced to other nodes. */
  readonly host: string;
  /** All on which the node listens. */
  readonly ports: readonly number[];
  readonly isWhereItJoined: boolean;
  /** Null at a feature level that does not compare names. */
  readonly clusterName: string | null;
  readonly tokenIds: readonly string[];
  readonly requiresToken: boolean;
  /** Null with `tls-cluster no`. */
  readonly certificates: LinkCertificates | null;
  readonly sendsOnlyTls: boolean;
  readonly acceptsOnlyTls: boolean;
  readonly logsInByCertificate: boolean;
  readonly hasPassword: boolean;
  /** Digests, keyed with the run's id. A node can log in to another if that accepts one of its `logins`. */
  readonly logins: readonly string[];
  readonly acceptedLogins: readonly string[];
}

/** The public part of a node's TLS files. */
export interface LinkCertificates {
  readonly versions: readonly string[];
  readonly server: RoleCertificates;
  readonly client: RoleCertificates;
}

/** In PEM: what the node presents in one role, and the CAs against which it verifies others in that role. */
export interface RoleCertificates {
  readonly certFile: string;
  readonly chain: readonly string[];
  readonly authorities: readonly string[];
}
