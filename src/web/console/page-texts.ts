// The files of the page as texts. This is how a checkout has them; build.ts puts a table of them in the place of this file, so that the
// executable needs nothing beside it.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const pageFiles = ["page.html", "page.css", "icon.svg", "main.ts"] as const;

export type PageFile = (typeof pageFiles)[number];

const folder = join(import.meta.dir, "page");
const texts = new Map<PageFile, string>();

/** The contents of a file as the browser gets it. A script is bundled with its imports. Throws if the bundle cannot be built. */
export function pageText(name: PageFile): string {
  const known = texts.get(name);
  if (known !== undefined) return known;
  const path = join(folder, name);
  const text = name.endsWith(".ts") ? scriptOf(path) : readFileSync(path, "utf8");
  texts.set(name, text);
  return text;
}

function scriptOf(path: string): string {
  const made = Bun.spawnSync([process.execPath, "build", path, "--target=browser", "--minify"]);
  if (!made.success) throw new Error(`cannot build the console's script: ${made.stderr.toString()}`);
  return made.stdout.toString();
}
