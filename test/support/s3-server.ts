// A real S3 server on loopback: MinIO, found through the variable MINIO_SERVER.

import { mkdirSync, openSync, closeSync } from "node:fs";
import { join } from "node:path";
import { defaultS3Timing, S3Client } from "../../src/object-store/s3-client.ts";
import { freePorts } from "./free-ports.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";

/** Null where it is missing. */
export const minioPath: string | null = Bun.which(process.env["MINIO_SERVER"] ?? "minio");

const accessKeyId = "vlot-test-access-key";
const secretAccessKey = "vlot-test-secret/key+1";

export class S3Server {
  readonly bucket = "vlot-test";
  readonly endpoint: string;
  /** For a client of this server. It also overrides every AWS setting of the machine. */
  readonly env: Readonly<Record<string, string>>;
  /** Has a directory for each bucket. */
  readonly directory: string;
  readonly #place: Place;
  readonly #ports = freePorts(2);
  #child: Bun.Subprocess | null = null;

  private constructor(place: Place) {
    this.#place = place;
    this.endpoint = `http://127.0.0.1:${this.#ports[0]}`;
    this.directory = join(place.folder, `s3-${this.#ports[0]}`);
    this.env = {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      AWS_SESSION_TOKEN: "",
      AWS_REGION: "us-east-1",
      AWS_PROFILE: "",
      AWS_CA_BUNDLE: "",
      AWS_ENDPOINT_URL_S3: this.endpoint,
      AWS_SHARED_CREDENTIALS_FILE: join(place.folder, "no-aws-credentials"),
      AWS_CONFIG_FILE: join(place.folder, "no-aws-config"),
    };
  }

  /** A running server with an empty bucket. It ends with the place. */
  static async start(place: Place): Promise<S3Server> {
    const server = new S3Server(place);
    mkdirSync(join(server.directory, server.bucket), { recursive: true });
    await server.start();
    return server;
  }

  /** `s3://bucket/prefix`. */
  url(prefix: string): string {
    return `s3://${this.bucket}/${prefix}`;
  }

  /** Starts it again after `stop`, on the same port and with the same objects. */
  async start(): Promise<void> {
    if (minioPath === null) throw new Error("there is no MinIO: set MINIO_SERVER");
    const [address, consoleAddress] = this.#ports.map((port) => `127.0.0.1:${port}`);
    const flags = ["--quiet", "--address", address!, "--console-address", consoleAddress!];
    const log = openSync(`${this.directory}.log`, "a");
    const env = {
      HOME: `${this.directory}-home`,
      MINIO_ROOT_USER: accessKeyId,
      MINIO_ROOT_PASSWORD: secretAccessKey,
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
      MINIO_CALLHOME_ENABLE: "off",
      // Allows data on the root disk, and reserves less memory.
      MINIO_CI_CD: "on",
    };
    this.#child = this.#place.adopt(
      Bun.spawn([minioPath, "server", ...flags, this.directory], {
        env,
        stdin: "ignore",
        stdout: log,
        stderr: log,
      }),
    );
    closeSync(log);
    const timing = { ...defaultS3Timing, backoffMs: 2 };
    const client = new S3Client({ bucket: this.bucket, endpoint: this.endpoint, env: this.env, timing });
    const request = { purpose: "list", method: "GET", key: "", query: { "max-keys": "1" } } as const;
    await until("the S3 server", () => client.send(request));
  }

  /** Kills it. */
  async stop(): Promise<void> {
    this.#child?.kill("SIGKILL");
    await this.#child?.exited;
    this.#child = null;
  }
}
