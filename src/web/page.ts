// The responses of the operators' HTTP port.

import type { Verdict } from "./health.ts";

export interface Page {
  readonly status?: number;
  readonly type: string;
  readonly text: string;
  /** Beyond those that all pages have. */
  readonly headers?: Readonly<Record<string, string>>;
}

export const plain = "text/plain; charset=utf-8";

/** The response to a health check: status 200 or 503, and one line of explanation. */
export function verdictPage({ isWell, text }: Verdict): Page {
  return { status: isWell ? 200 : 503, type: plain, text: `${text}\n` };
}

/** Data for a page's script. */
export function dataPage(data: object): Page {
  return { type: "application/json", text: JSON.stringify(data) };
}
