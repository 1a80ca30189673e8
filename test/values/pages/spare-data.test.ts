import { expect, test } from "bun:test";
import { pageOf } from "../../../src/values/pages/page.ts";
import { collectSpares } from "../../../src/values/pages/spare-data.ts";

const pagesOf = (count) => Array.from({ length: count }, () => pageOf(Buffer.allocUnsafeSlow(8192), 8192));

test("the originals that a savepoint releases are freed at once, except for a few spares", () => {
  const pages = pagesOf(1000);
  collectSpares(() => pages.forEach((page) => page.release()));
  expect(pages.filter(({ data }) => data.length > 0).length).toBeLessThan(100);
});

test("data that another page still uses are neither freed nor reused", () => {
  const pages = pagesOf(1000);
  const copies = pages.map((page) => page.share().ownCount());
  collectSpares(() => pages.forEach((page) => page.release()));
  expect(copies.every((copy, at) => copy.write() === pages[at].data && copy.data.length === 8192)).toBe(true);
});
