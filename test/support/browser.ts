// A browser as a person uses it, for pages of ours.

import { chromium, type Page } from "playwright-core";
import type { Place } from "./scenario.ts";

/** Null where there is none. */
export const chromiumPath =
  Bun.which("chromium") ?? Bun.which("chromium-browser") ?? Bun.which("google-chrome");

/** It is to speak with nobody but the page's own server. */
const quietly = [
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-quic",
  "--disable-sync",
  "--no-first-run",
];

export interface OpenedPage {
  readonly page: Page;
  /** What the browser has complained of, such as a breach of the page's own policy. */
  readonly complaints: readonly string[];
}

/** Opens a page in a browser that ends with the test. */
export async function openPage(place: Place, url: string): Promise<OpenedPage> {
  const browser = await chromium.launch({
    executablePath: chromiumPath ?? "chromium",
    args: quietly,
    timeout: 0,
  });
  place.atEnd(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1100, height: 900 } });
  // The scenario's watchdog takes the place of Playwright's limits.
  page.setDefaultTimeout(0);
  const complaints: string[] = [];
  page.on("pageerror", ({ message }) => complaints.push(message));
  page.on("console", (message) => {
    if (message.type() === "error") complaints.push(message.text());
  });
  await page.goto(url);
  return { page, complaints };
}
