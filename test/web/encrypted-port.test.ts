import { expect } from "bun:test";
import { connect } from "node:tls";
import { systemClock } from "../../src/platform/system-clock.ts";
import { readKeyPair } from "../../src/tls/certificate-files.ts";
import { httpsOptionsOf } from "../../src/tls/secure-context.ts";
import { Posts } from "../../src/web/posts.ts";
import { WebPort } from "../../src/web/web-port.ts";
import { TestAuthority } from "../support/certificates.ts";
import { scenario } from "../support/scenario.ts";
import { silentLogger } from "../support/silent-logger.ts";

scenario(
  "with a certificate WebPort speaks HTTPS only, and shows a new one when there is one",
  async (place) => {
    const authority = new TestAuthority(place);
    const pairOf = (name: string): ReturnType<typeof readKeyPair> => {
      const { cert, key } = authority.issue(name);
      return readKeyPair({ certFile: cert, keyFile: key, password: "" });
    };
    let certificate = pairOf("first");
    const web = new WebPort({
      bind: ["127.0.0.1"],
      port: 0,
      logger: silentLogger,
      isLoopbackOnly: () => true,
      https: () =>
        httpsOptionsOf({
          keyPair: certificate,
          authorities: [],
          protocols: "",
          ciphers: "",
          prefersOwnCiphers: false,
          sessionSeconds: 0,
        }),
      pages: { "/page": () => ({ type: "text/plain", text: "content" }) },
      posts: new Posts({ clock: systemClock, handlers: {}, isOpenToAll: () => true, hostNames: () => [] }),
      fileAt: () => null,
    });
    place.atEnd(() => web.stop());
    const { ca } = authority.client();
    const shown = (): Promise<string> =>
      new Promise((resolve, reject) => {
        const socket = connect({ port: web.port, host: "127.0.0.1", ca }, () => {
          resolve(socket.getPeerCertificate().subject.CN);
          socket.destroy();
        });
        socket.on("error", reject);
      });
    const answer = await fetch(`https://127.0.0.1:${web.port}/page`, { tls: { ca } });
    expect(await answer.text()).toBe("content");
    expect(web.listener.protocol).toBe("https");
    await expect(fetch(`http://127.0.0.1:${web.port}/page`)).rejects.toThrow();
    expect(await shown()).toBe("first");
    certificate = pairOf("second");
    web.listener.renew();
    expect(await shown()).toBe("second");
  },
);
