// Describes this node's end of its links for `vlot restart`, as it is and as it would be with other options.

import { textOf } from "../../base/byte-strings.ts";
import { type Config, linkEncryptionOf } from "../../config/config.ts";
import { requiresToken, tokenIdsOf } from "../../config/link-security.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { passwordHash } from "../../engine/permissions/password.ts";
import { defaultUserName, type User } from "../../engine/permissions/user.ts";
import type {
  LinkCertificates,
  LinkEnd,
  NodeLinks,
  RoleCertificates,
} from "../../engine/ports/restart-links.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import type { NodeLife } from "../../node/life/node-life.ts";
import { advertisedAddress } from "../../node/membership/advertised-address.ts";
import type { Network } from "../../peer/connection.ts";
import type { Use } from "../../tls/certificate-checks.ts";
import { versionsIn } from "../../tls/secure-context.ts";
import { type Security, usesOf } from "../../tls/security.ts";
import type { AccessControl } from "../client/access-control.ts";
import { addressProblem, type Endpoint } from "./next-address.ts";
import { portsOf } from "./own-executable.ts";

export interface RunningNode {
  readonly config: Config;
  readonly security: Security;
  readonly network: Network;
  readonly life: NodeLife;
  readonly access: AccessControl;
  /** The one to which other nodes connect. */
  readonly port: number;
}

/** What follows from one set of options. */
interface Setup {
  readonly config: Config;
  readonly address: Address;
  readonly port: number;
  readonly uses: readonly Use[];
  readonly defaultUser: User;
}

/** Null for a node that is no member. Rejects with CertificateError. */
export async function linksOf(node: RunningNode, config: Config, run: string): Promise<NodeLinks | null> {
  const { access, life, network, security } = node;
  const address = life.member?.relocation.address ?? null;
  if (address === null) return null;
  const port = config.get("port") || config.get("tls-port") || node.port;
  const password = config.get("requirepass");
  const running: Setup = {
    ...node,
    address,
    uses: security.uses,
    defaultUser: access.user(defaultUserName)!,
  };
  const next: Setup = {
    ...{ config, port, uses: usesOf(config) },
    address: advertisedAddress(config, port, address),
    defaultUser: access.defaultWith(password === "" ? [] : [passwordHash(password)]),
  };
  return {
    running: endOf(node, running, run),
    next: endOf(node, next, run),
    addressProblem: await addressProblem(endpointOf(running), endpointOf(next), {
      resolve: (host) =>
        new Promise((done) => network.resolve!(host, config.get("connection-timeout"), done)),
      reach: (at) => new Promise((done) => life.reach(at, life.process, done)),
    }),
  };
}

function endpointOf({ address, config, defaultUser, port }: Setup): Endpoint {
  const isOpen = defaultUser.isEnabled && defaultUser.needsNoPassword && config.get("cluster-token") === "";
  return {
    address,
    ports: [port, config.get("tls-port")].filter((each) => each !== 0),
    bind: config.get("bind"),
    isProtected: isOpen && config.get("protected-mode"),
  };
}

function endOf({ access, life }: RunningNode, setup: Setup, run: string): LinkEnd {
  const { address, config, defaultUser } = setup;
  const { relocation, rules } = life.member!;
  const login = credentialsOf(config);
  const digest = (user: string, hash = "nopass"): string =>
    new Bun.CryptoHasher("sha256", run).update(`${hash} ${user}`).digest("hex");
  const clusterLogins = login === null ? [] : [digest(login.user, passwordHash(login.password))];
  const userLogins = access.users
    .filter(({ name }) => access.allows(name, ["raft.peer", "", "", "", "", ""]))
    .map((user) => (user.name === defaultUserName ? defaultUser : user))
    .flatMap(({ name, needsNoPassword, passwords }) =>
      needsNoPassword ? [digest(name)] : Array.from(passwords, (hash) => digest(name, hash)),
    );
  const sendsOnlyTls = linkEncryptionOf(config) === "yes";
  return {
    host: address.host,
    ports: portsOf(config),
    isWhereItJoined: formatAddress(address) === formatAddress(relocation.originalAddress),
    clusterName: rules.comparesMembers ? textOf(config.get("cluster-name")) : null,
    tokenIds: tokenIdsOf(config),
    requiresToken: requiresToken(config),
    certificates: certificatesOf(setup),
    sendsOnlyTls,
    acceptsOnlyTls: sendsOnlyTls || [setup.port, address.port].includes(config.get("tls-port")),
    logsInByCertificate: config.get("tls-auth-clients-user") !== "off",
    hasPassword: login !== null,
    logins: [...clusterLogins, digest(login?.user ?? defaultUserName)],
    acceptedLogins: [...clusterLogins, ...userLogins],
  };
}

function certificatesOf({ config, uses }: Setup): LinkCertificates | null {
  const [server, client] = uses.map(({ authorities, keyPair }): RoleCertificates => ({
    certFile: keyPair.certFile,
    chain: keyPair.certificates.map(String),
    authorities: authorities ?? [],
  }));
  return server && client ? { versions: versionsIn(config.get("tls-protocols")), server, client } : null;
}
