// Credentials, region, endpoint and CA from the variables and files that the AWS CLI uses. Variables take precedence over the files.
// There is no lookup of instance metadata, and no program is run for credentials.

import type { Environment } from "../base/environment.ts";
import { messageOf } from "../base/message-of.ts";
import { asyncFs } from "./async-fs.ts";
import { StoreError } from "./object-store.ts";

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** "" for long-term credentials. */
  readonly sessionToken: string;
}

export interface AwsSettings {
  readonly credentials: AwsCredentials;
  readonly region: string;
  /** "" for AWS itself. */
  readonly endpoint: string;
  /** Trusted certificates in PEM format; "" for the system's. */
  readonly ca: string;
}

type Profile = ReadonlyMap<string, string>;

/** Reloads the files; gives `fallback` if they and the variables have no credentials. Throws StoreError, whose message quotes nothing from a file. */
export async function readAwsSettings(
  env: Environment,
  fallback: AwsSettings | null = null,
): Promise<AwsSettings> {
  const variable = (name: string): string | undefined => (env[name] === "" ? undefined : env[name]);
  const home = variable("HOME");
  const pathOf = (name: string, file: string): string | undefined => {
    const path = variable(name) ?? (home === undefined ? undefined : `~/.aws/${file}`);
    return home !== undefined && path?.startsWith("~/") === true ? home + path.slice(1) : path;
  };
  const name = variable("AWS_PROFILE") ?? "default";
  const hasKeys = variable("AWS_ACCESS_KEY_ID") !== undefined;
  const credentialsPath = pathOf("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  const configSections = name === "default" ? [name, "profile default"] : [`profile ${name}`];
  // A service may be denied access to its home directory, and needs no file if the variables have the keys.
  const mayBeDenied = hasKeys || fallback !== null;
  const shared = await readProfile(credentialsPath, [name], mayBeDenied);
  const config = await readProfile(pathOf("AWS_CONFIG_FILE", "config"), configSections, mayBeDenied);
  const setting = (key: string): string | undefined =>
    variable(`AWS_${key.toUpperCase()}`) ?? shared.get(key) ?? config.get(key);
  const keys = shared.has("aws_access_key_id") ? shared : config;
  const credentials = credentialsFrom((key) => (hasKeys ? variable(key.toUpperCase()) : keys.get(key)));
  if (credentials === null && fallback !== null) return fallback;
  if (credentials === null)
    throw new StoreError(
      `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write both keys to the profile [${name}] in ${credentialsPath ?? "the file that AWS_SHARED_CREDENTIALS_FILE names"}`,
    );
  const region = variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION") ?? setting("region") ?? "us-east-1";
  if (!isRegion(region)) throw new StoreError("the AWS region may only contain letters, digits, - and _");
  const caPath = setting("ca_bundle");
  return {
    credentials,
    region,
    endpoint: variable("AWS_ENDPOINT_URL_S3") ?? setting("endpoint_url") ?? "",
    ca: caPath === undefined ? "" : await readText(caPath, []),
  };
}

/** Whether `text` is safe to use as a region, which becomes part of a host name. */
export function isRegion(text: string): boolean {
  return /^[\w-]{1,64}$/.test(text);
}

function credentialsFrom(valueOf: (key: string) => string | undefined): AwsCredentials | null {
  const accessKeyId = valueOf("aws_access_key_id")?.trim() ?? "";
  const secretAccessKey = valueOf("aws_secret_access_key")?.trim() ?? "";
  const sessionToken = valueOf("aws_session_token")?.trim() ?? "";
  if (accessKeyId === "" || secretAccessKey === "") return null;
  if (/[^ -~]/.test(accessKeyId + sessionToken))
    throw new StoreError(
      "the S3 access key or session token contains a character that is not printable ASCII",
    );
  return { accessKeyId, secretAccessKey, sessionToken };
}

/** The settings in these sections of an INI file; none if the file does not exist. */
async function readProfile(
  path: string | undefined,
  sections: readonly string[],
  mayBeDenied: boolean,
): Promise<Profile> {
  const tolerated = ["ENOENT", "ENOTDIR", ...(mayBeDenied ? ["EACCES"] : [])];
  const text = path === undefined ? "" : await readText(path, tolerated);
  const profile = new Map<string, string>();
  let isWanted = false;
  // Lines that are indented more than a key without a value are nested under it, as under `s3 =`.
  let parentIndent = Infinity;
  for (const line of text.split(/\r?\n/)) {
    const section = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (section !== undefined) {
      isWanted = sections.includes(section.trim().replace(/\s+/, " "));
      parentIndent = Infinity;
    }
    const [, indent = "", key, rest = ""] = /^(\s*)(\w+)\s*=(.*)$/.exec(line) ?? [];
    if (!isWanted || key === undefined || indent.length > parentIndent) continue;
    const value = rest.replace(/\s[#;].*/, "").trim();
    parentIndent = value === "" ? indent.length : Infinity;
    if (value !== "") profile.set(key.toLowerCase(), value);
  }
  return profile;
}

/** "" if reading fails with one of the `tolerated` codes. */
async function readText(path: string, tolerated: readonly string[]): Promise<string> {
  try {
    return await asyncFs().readFile(path, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && tolerated.includes(String(error.code))) return "";
    throw new StoreError(`cannot read ${path}: ${messageOf(error)}`);
  }
}
