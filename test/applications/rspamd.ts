// Rspamd with nothing but its Bayes classifier, which learns a mail in one transaction of some thousand commands.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../src/base/random.ts";
import { freePorts } from "../support/free-ports.ts";
import { until } from "../support/until.ts";

export const rspamdPath = Bun.which("rspamd");

/** Returns what has the mail of a number learned, and gives the status and the text of the response. */
export async function startRspamd(place, redisPort) {
  const [port, unusedPort] = freePorts(2);
  const folder = join(place.folder, `rspamd-${redisPort}`);
  const file = join(folder, "rspamd.conf");
  mkdirSync(folder);
  writeFileSync(
    file,
    `options {
      pidfile = "${folder}/pid"; tempdir = "${folder}"; hs_cache_dir = "${folder}"; disable_hyperscan = true;
      url_tld = "/usr/share/rspamd/effective_tld_names.dat";
      dns { nameserver = ["127.0.0.1:${unusedPort}"]; }
    }
    logging { type = "file"; filename = "${place.folder}/rspamd-${redisPort}.log"; level = "error"; }
    classifier "bayes" {
      tokenizer { name = "osb"; }
      backend = "redis"; servers = "127.0.0.1:${redisPort}"; new_schema = true; timeout = 20;
      statfile { symbol = "BAYES_HAM"; spam = false; }
      statfile { symbol = "BAYES_SPAM"; spam = true; }
    }
    worker "controller" { bind_socket = "127.0.0.1:${port}"; secure_ip = "127.0.0.1"; task_timeout = 30; }`,
  );
  const child = Bun.spawn([rspamdPath, "--no-fork", "--insecure", "--config", file], {
    stdout: "ignore",
    stderr: "ignore",
  });
  // Its workers end only if it has had the time to tell them.
  place.atEnd(async () => (child.kill(), void (await child.exited)));
  const url = `http://127.0.0.1:${port}`;
  await until("Rspamd answers", () =>
    fetch(`${url}/ping`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  return async (number) => {
    const random = new SeededRandom(number);
    const word = () =>
      Array.from({ length: 3 + random.below(3) }, () => "aeilnrst"[random.below(8)]).join("");
    const body = `Message-Id: <${number}@example.org>\r\nSubject: ${word()}\r\n\r\n${Array.from({ length: 500 }, word).join(" ")}\r\n`;
    const response = await fetch(`${url}/learnspam`, { method: "POST", body });
    return `${response.status} ${await response.text()}`;
  };
}
