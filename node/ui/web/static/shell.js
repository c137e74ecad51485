// Handles the keys of a device's shell: Enter runs, Tab completes, and the arrows recall earlier
// commands. The server supplies the completions. Without this script the shell is a plain form.
"use strict";

(() => {
  /** How many commands the browser remembers for a user. */
  const historySize = 200;
  /** The pause after the last keystroke before completions are fetched, in ms. */
  const completionDelay = 120;

  /** @type {{text: string, means: string}[]} */
  let completions = [];
  let chosen = 0;
  let request = 0; // counts up, so that a late answer is dropped
  let timer = 0;
  let historyIndex = 0; // 0 is the draft, 1 the last command
  let draft = "";

  const field = () => /** @type {HTMLTextAreaElement} */ (document.getElementById("command"));
  const beforeCursor = () => field().value.slice(0, field().selectionStart);
  const line = () => beforeCursor().split("\n").pop() || "";
  const storageKey = () => "dormouse-shell:" + field().dataset.history;

  function resizeField() {
    field().rows = Math.min(8, field().value.split("\n").length);
  }

  // ---- history ----

  /** @returns {string[]} the newest first */
  function readHistory() {
    try {
      return JSON.parse(localStorage.getItem(storageKey()) || "[]");
    } catch {
      return [];
    }
  }

  function addToHistory() {
    const text = field().value.trim();
    historyIndex = 0;
    if (!text) return;
    try {
      localStorage.setItem(storageKey(), JSON.stringify([text, ...readHistory().filter((t) => t !== text)].slice(0, historySize)));
    } catch {
      // The storage is full or switched off: the command still runs.
    }
  }

  /** @param {number} by */
  function moveInHistory(by) {
    if (historyIndex === 0) draft = field().value;
    const all = [draft, ...readHistory()];
    historyIndex = Math.max(0, Math.min(all.length - 1, historyIndex + by));
    field().value = all[historyIndex];
    closeCompletions();
    resizeField();
  }

  // ---- completion ----

  function drawCompletions() {
    const buttons = completions.map((offer, i) => {
      const button = document.createElement("button");
      button.type = "button";
      button.tabIndex = -1;
      button.setAttribute("aria-current", String(i === chosen));
      button.appendChild(document.createElement("code")).textContent = offer.text;
      button.appendChild(document.createElement("span")).textContent = offer.means;
      button.addEventListener("click", () => acceptCompletion(i));
      return button;
    });
    document.getElementById("offers")?.replaceChildren(...buttons);
    buttons[chosen]?.scrollIntoView({ block: "nearest" });
  }

  function closeCompletions() {
    clearTimeout(timer);
    request++;
    timer = chosen = 0;
    completions = [];
    drawCompletions();
  }

  async function loadCompletions() {
    clearTimeout(timer);
    const mine = ++request;
    const word = line().split(/\s/).pop();
    /** @type {typeof completions} */
    const found = await fetch(field().dataset.complete + "?line=" + encodeURIComponent(line())).then((r) => r.json()).catch(() => []);
    if (mine !== request) return false;
    timer = chosen = 0;
    completions = found.filter((offer) => offer.text !== word);
    drawCompletions();
    return true;
  }

  function handleInput() {
    resizeField();
    if (!line().trim() || line().length > 500) return closeCompletions();
    clearTimeout(timer);
    request++;
    timer = setTimeout(loadCompletions, completionDelay);
  }

  /** @param {number} i */
  function acceptCompletion(i) {
    if (!completions[i]) return;
    field().setRangeText(completions[i].text, beforeCursor().search(/\S*$/), field().selectionStart, "end");
    field().focus();
    closeCompletions();
    handleInput();
  }

  /**
   * handleKey reports whether it handled the key. Tab leaves the field if there is nothing to complete.
   * @param {KeyboardEvent} e
   */
  function handleKey(e) {
    const step = e.key === "ArrowUp" ? -1 : e.key === "ArrowDown" ? 1 : 0;
    const ahead = step < 0 ? beforeCursor() : field().value.slice(field().selectionEnd);
    if (e.key === "Enter") field().form?.requestSubmit();
    else if (e.key === "Tab" && timer) loadCompletions().then((fresh) => fresh && acceptCompletion(0));
    else if (e.key === "Tab" && completions.length) acceptCompletion(chosen);
    else if (e.key === "Escape" && completions.length) closeCompletions();
    else if (step && completions.length) {
      chosen = (chosen + step + completions.length) % completions.length;
      drawCompletions();
    } else if (step && !ahead.includes("\n")) moveInHistory(-step);
    else return false;
    return true;
  }

  document.addEventListener("keydown", (e) => {
    if (e.target !== field() || e.shiftKey || e.isComposing || !handleKey(e)) return;
    e.preventDefault();
    e.stopPropagation();
  }, true);
  document.addEventListener("input", (e) => e.target === field() && handleInput());
  document.addEventListener("submit", (e) => {
    if (e.target !== field()?.form) return;
    addToHistory();
    closeCompletions();
  }, true);
  document.addEventListener("htmx:afterSettle", () => field() && resizeField());
})();
