// Asks for a new sign-in in a dialog when the session of an open page ends, so that the page keeps
// what was typed. See signindialog.go.
"use strict";

(() => {
  const page = document.body.dataset; // user and proof are those for which the page was rendered
  const otherTabs = new BroadcastChannel("dormouse-session");
  let ended = false;
  let refused = false; // a click was not carried out, so the user must repeat it
  let requests = 0;

  const dialog = () => /** @type {HTMLDialogElement | null} */ (document.getElementById("signin-dialog"));

  /**
   * checkSession asks the server who is signed in, after a sign-in if it gets the dialog's form. The
   * page goes on only as the user who opened it.
   * @param {HTMLFormElement} [form]
   */
  async function checkSession(form) {
    const request = ++requests;
    const body = form && new URLSearchParams(/** @type {any} */ (new FormData(form)));
    const address = "/ui/signin/dialog?author=" + encodeURIComponent(page.user || "");
    const html = await fetch(address, { method: body ? "POST" : "GET", body }).then((answer) => answer.text(), () => "");
    if (request !== requests && !form) return;
    const next = new DOMParser().parseFromString(html, "text/html").querySelector("dialog");
    const shown = dialog();
    document.getElementById("unreached")?.toggleAttribute("hidden", !!next);
    if (!next) {
      shown?.remove();
    } else if (next.dataset.user === page.user) {
      resume(next.dataset.proof || "");
      if (form) otherTabs.postMessage("signed in");
    } else if (form || !shown?.open || shown.dataset.user !== next.dataset.user) {
      shown?.remove();
      document.body.appendChild(document.adoptNode(next)).showModal();
    }
  }

  /**
   * resume gives the page's forms the XSRF token of the new session.
   * @param {string} proof
   */
  function resume(proof) {
    dialog()?.close(); // gives the focus back
    dialog()?.remove();
    page.proof = proof;
    for (const field of document.querySelectorAll("input[name=proof]")) field.setAttribute("value", proof);
    if (refused) showRepeatNote();
    ended = refused = false;
    document.dispatchEvent(new Event("session:resumed"));
  }

  function showRepeatNote() {
    document.getElementById("repeat")?.remove();
    const note = Object.assign(document.createElement("p"), { id: "repeat", className: "note", role: "status" });
    note.textContent = "You are signed in again. Your last action was not carried out. Please repeat it.";
    document.getElementById("main")?.prepend(note);
    note.scrollIntoView({ block: "nearest" });
  }

  /** @param {boolean} byClick */
  function askForSignIn(byClick) {
    ended = true;
    refused ||= byClick;
    checkSession();
  }

  /** @param {SubmitEvent} e */
  function holdForm(e) {
    const form = /** @type {HTMLFormElement} */ (e.target);
    const inDialog = dialog()?.contains(form);
    if (!inDialog && (!ended || form.getAttribute("method") !== "post" || form.getAttribute("action") === "/ui/signout")) return;
    e.preventDefault();
    e.stopPropagation(); // htmx would send it
    if (inDialog) checkSession(form);
    else askForSignIn(true);
  }

  /** @param {MouseEvent} e */
  function handleDialogClick(e) {
    if (!(e.target instanceof Element) || !dialog()?.contains(e.target)) return;
    if (e.target.matches("[data-close]")) dialog()?.close();
    if (e.target.matches("[data-reload]")) {
      e.preventDefault();
      location.reload();
    }
  }

  // Back and Reload would send a posted form again, or end in an error of the browser. This makes
  // the entry of the history a plain address. The cookie tells the server so; see allowBack.
  if ("posted" in page) history.replaceState(history.state, "", location.href);
  document.cookie = "dormouse-scripts=yes; path=/ui/; samesite=lax";

  for (const link of document.querySelectorAll("a[data-zone]")) {
    /** @type {HTMLAnchorElement} */ (link).search += "&zone=" + encodeURIComponent(Intl.DateTimeFormat().resolvedOptions().timeZone || "");
  }
  if (document.getElementById("signed-in")) otherTabs.postMessage("signed in");
  if (!page.user) return;

  otherTabs.addEventListener("message", () => ended && checkSession());
  document.addEventListener("visibilitychange", () => !document.hidden && dialog()?.open && checkSession());
  document.addEventListener("session:ended", () => ended || askForSignIn(false));
  document.addEventListener("submit", holdForm, true);
  document.addEventListener("click", handleDialogClick);
  document.addEventListener("htmx:configRequest", (e) => {
    const request = /** @type {CustomEvent} */ (e).detail;
    request.headers["X-XSRF-TOKEN"] = page.proof;
    // A request that no event has triggered, such as a poll, does not keep an idle session alive.
    if (!request.triggeringEvent) request.headers["X-Refresh"] = "yes";
  });
  document.addEventListener("htmx:beforeOnLoad", (e) => {
    if (!/** @type {CustomEvent} */ (e).detail.xhr.getResponseHeader("Dormouse-Session-Ended")) return;
    e.preventDefault(); // the page stays as it is
    askForSignIn(true);
  });
})();
