// The keys of the shell: Enter runs, Tab completes, the arrows bring earlier commands. The
// server makes the completions. Without this script the field is a plain form.
"use strict";

(() => {
  /** How many commands the browser remembers for a person. */
  const remembered = 200;
  /** The pause after the last letter before completions are fetched, in ms. */
  const rest = 120;

  /** @type {{text: string, means: string}[]} */
  let offers = [];
  let chosen = 0;
  let request = 0; // counts up, so that a late answer is dropped
  let timer = 0;
  let back = 0; // steps into the history
  let draft = "";

  const field = () => /** @type {HTMLTextAreaElement} */ (document.getElementById("command"));
  const beforeCursor = () => field().value.slice(0, field().selectionStart);
  const line = () => beforeCursor().split("\n").pop() || "";
  const storageKey = () => "dormouse-shell:" + field().dataset.history;

  function fit() {
    field().rows = Math.min(8, field().value.split("\n").length);
  }

  // ---- history ----

  /** @returns {string[]} the newest first */
  function earlier() {
    try {
      return JSON.parse(localStorage.getItem(storageKey()) || "[]");
    } catch {
      return [];
    }
  }

  function remember() {
    const text = field().value.trim();
    back = 0;
    if (!text) return;
    try {
      localStorage.setItem(storageKey(), JSON.stringify([text, ...earlier().filter((t) => t !== text)].slice(0, remembered)));
    } catch {
      // The storage is full or switched off: the command runs all the same.
    }
  }

  /** @param {number} by */
  function recall(by) {
    if (back === 0) draft = field().value;
    const all = [draft, ...earlier()];
    back = Math.max(0, Math.min(all.length - 1, back + by));
    field().value = all[back];
    close();
    fit();
  }

  // ---- completion ----

  function draw() {
    const buttons = offers.map((offer, i) => {
      const button = document.createElement("button");
      button.type = "button";
      button.tabIndex = -1;
      button.setAttribute("aria-current", String(i === chosen));
      button.appendChild(document.createElement("code")).textContent = offer.text;
      button.appendChild(document.createElement("span")).textContent = offer.means;
      button.addEventListener("click", () => accept(i));
      return button;
    });
    document.getElementById("offers")?.replaceChildren(...buttons);
    buttons[chosen]?.scrollIntoView({ block: "nearest" });
  }

  function close() {
    clearTimeout(timer);
    request++;
    timer = chosen = 0;
    offers = [];
    draw();
  }

  async function load() {
    clearTimeout(timer);
    const mine = ++request;
    const word = line().split(/\s/).pop();
    /** @type {typeof offers} */
    const found = await fetch(field().dataset.complete + "?line=" + encodeURIComponent(line())).then((r) => r.json()).catch(() => []);
    if (mine !== request) return false;
    timer = chosen = 0;
    offers = found.filter((offer) => offer.text !== word);
    draw();
    return true;
  }

  function typed() {
    fit();
    if (!line().trim() || line().length > 500) return close();
    clearTimeout(timer);
    request++;
    timer = setTimeout(load, rest);
  }

  /** @param {number} i */
  function accept(i) {
    if (!offers[i]) return;
    field().setRangeText(offers[i].text, beforeCursor().search(/\S*$/), field().selectionStart, "end");
    field().focus();
    close();
    typed();
  }

  /**
   * key reports whether it used the key. Tab leaves the field when there is nothing to complete.
   * @param {KeyboardEvent} e
   */
  function key(e) {
    const step = e.key === "ArrowUp" ? -1 : e.key === "ArrowDown" ? 1 : 0;
    const ahead = step < 0 ? beforeCursor() : field().value.slice(field().selectionEnd);
    if (e.key === "Enter") field().form?.requestSubmit();
    else if (e.key === "Tab" && timer) load().then((fresh) => fresh && accept(0));
    else if (e.key === "Tab" && offers.length) accept(chosen);
    else if (e.key === "Escape" && offers.length) close();
    else if (step && offers.length) {
      chosen = (chosen + step + offers.length) % offers.length;
      draw();
    } else if (step && !ahead.includes("\n")) recall(-step);
    else return false;
    return true;
  }

  document.addEventListener("keydown", (e) => {
    if (e.target !== field() || e.shiftKey || e.isComposing || !key(e)) return;
    e.preventDefault();
    e.stopPropagation();
  }, true);
  document.addEventListener("input", (e) => e.target === field() && typed());
  document.addEventListener("submit", (e) => {
    if (e.target !== field()?.form) return;
    remember();
    close();
  }, true);
  document.addEventListener("htmx:afterSettle", () => field() && fit());
})();
