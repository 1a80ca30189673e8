// The console's login form.

import { h, type Piece } from "./dom.ts";
import { fieldsOf } from "./questions.ts";

export interface LoginOptions {
  /** Why the last attempt has failed; "" before the first. */
  readonly problem: string;
  readonly isBusy: boolean;
  readonly logIn: (login: { readonly user: string; readonly password: string }) => void;
}

/** Asks for the name and the password of an ACL user. */
export function loginView({ problem, isBusy, logIn }: LoginOptions): Piece {
  return h(
    "form",
    {
      class: "login",
      submit: (event) => {
        event.preventDefault();
        if (!(event.target instanceof HTMLFormElement)) return;
        const { user = "", password = "" } = fieldsOf(event.target);
        logIn({ user, password });
      },
    },
    h("h1", null, "Log in"),
    h("p", null, "Use an ACL user and password, as a Redis client does."),
    h(
      "label",
      null,
      "User",
      h("input", {
        ...{ name: "user", placeholder: "default", autocomplete: "username" },
        ...{ autocapitalize: "none", spellcheck: "false" },
      }),
    ),
    h(
      "label",
      null,
      "Password",
      h("input", { name: "password", type: "password", autocomplete: "current-password" }),
    ),
    problem !== "" && h("p", { class: "problem", role: "alert" }, problem),
    h("button", { type: "submit", class: "main", disabled: isBusy }, "Log in"),
    location.protocol === "http:" &&
      h(
        "p",
        { class: "note" },
        "This connection is not encrypted: anyone on the network path can read the password.",
      ),
  );
}
