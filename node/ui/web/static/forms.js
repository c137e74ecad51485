// Runs on every page. It keeps one click from submitting a form twice, and suggests groups and series.
// Forms also work without it.
"use strict";

(() => {
  // ---- submissions; see submission.go ----

  /** @param {string} selector the hidden fields that get a new random value */
  function renewSubmissions(selector) {
    const value = crypto.getRandomValues(new Uint32Array(4)).join("-");
    for (const field of document.querySelectorAll(selector)) field.setAttribute("value", value);
  }

  /**
   * ignoreSecondClick drops the second click of a double click. If the node responds quickly, that click would hit a
   * button of the next page, and the server would take it for a new submission.
   * @param {MouseEvent} e
   */
  function ignoreSecondClick(e) {
    const button = e.target instanceof Element && e.target.closest("button");
    if (e.detail < 2 || !button || button.type !== "submit" || button.form?.getAttribute("method") !== "post") return;
    e.preventDefault();
    e.stopPropagation();
  }

  /** @type {{x: number, y: number, subject: string} | null} the last click that has posted a form, until the pointer moves */
  let lastPost = null;

  /** @param {MouseEvent} e */
  const hasMoved = (e) => !lastPost || Math.hypot(e.clientX - lastPost.x, e.clientY - lastPost.y) > 4;

  /**
   * ignoreSlidRow drops a click on the button of a row that has slid under the resting pointer, in place of the row that
   * the user has just changed.
   * @param {MouseEvent} e
   */
  function ignoreSlidRow(e) {
    const button = e.target instanceof Element && e.target.closest("button");
    const row = button && button.form?.getAttribute("method") === "post" && button.closest("tr, li");
    if (e.detail === 0 || !row) return; // the keyboard has no pointer
    const subject = row.querySelector("[name=id], [name=operation]")?.getAttribute("value") ?? row.querySelector("a")?.href ?? "";
    if (hasMoved(e) || lastPost?.subject === subject) {
      lastPost = { x: e.clientX, y: e.clientY, subject };
      return;
    }
    e.preventDefault();
    e.stopPropagation();
  }

  document.addEventListener("click", ignoreSecondClick, true);
  document.addEventListener("click", ignoreSlidRow, true);
  document.addEventListener("pointermove", (e) => { if (hasMoved(e)) lastPost = null; });
  document.addEventListener("input", () => document.getElementById("outcome")?.remove()); // it may cover the form's button
  // The forms of live parts arrive without a value.
  document.addEventListener("parts:updated", () => renewSubmissions('input[name=submission][value=""]'));
  // A form that stays on the page after its response has been shown can be used again on purpose.
  document.addEventListener("htmx:beforeOnLoad", (e) => {
    const { requestConfig, xhr } = /** @type {CustomEvent} */ (e).detail;
    if (requestConfig.verb === "post" && xhr.status < 500) renewSubmissions("input[name=submission]");
  });

  // ---- suggestions; see choices.go ----

  const typingPause = 200; // in milliseconds
  let timer = 0;
  let requests = 0;

  /**
   * suggest fills the list of an input with the matches for its text.
   * @param {HTMLInputElement} input
   */
  async function suggest(input) {
    const request = ++requests;
    const address = new URL(input.dataset.choices || "", location.href);
    const filter = input.form?.elements.namedItem(input.dataset.within || "");
    if (filter instanceof HTMLInputElement) address.searchParams.set("q", filter.value);
    address.searchParams.set("text", input.value);
    /** @type {{value: string, label?: string}[]} */
    const matches = await fetch(address).then((answer) => answer.json()).catch(() => []);
    if (request === requests) input.list?.replaceChildren(...matches.map((m) => new Option(m.label || "", m.value)));
  }

  /**
   * addPicker puts an input below a text area. What the user chooses there is added to the text area as a line.
   * So is a text that the user has only typed, which the server then accepts or rejects like any other line.
   * @param {HTMLTextAreaElement} area
   */
  function addPicker(area) {
    const picker = Object.assign(document.createElement("input"), { type: "search", placeholder: "Search and add", autocomplete: "off" });
    picker.setAttribute("aria-label", "Search and add to " + (area.labels[0]?.textContent || "the list"));
    Object.assign(picker.dataset, area.dataset);
    delete area.dataset.choices;
    const add = () => {
      const typed = picker.value.trim();
      if (!typed) return;
      const lines = area.value.split("\n").filter((line) => line.trim() && line !== typed);
      area.value = [...lines, typed].join("\n");
      area.dispatchEvent(new Event("input", { bubbles: true }));
      picker.value = "";
    };
    picker.addEventListener("change", () => [...picker.list?.options ?? []].some((option) => option.value === picker.value) && add());
    picker.addEventListener("focusout", () => document.hasFocus() && add());
    area.form?.addEventListener("submit", add, true);
    picker.addEventListener("keydown", (e) => {
      if (e.key !== "Enter") return;
      e.preventDefault(); // it would submit the form
      add();
    });
    area.after(picker);
  }

  let lists = 0;

  function prepareFields() {
    for (const area of document.querySelectorAll("textarea[data-choices]")) addPicker(/** @type {HTMLTextAreaElement} */ (area));
    for (const input of document.querySelectorAll("input[data-choices]:not([list])")) {
      const list = Object.assign(document.createElement("datalist"), { id: "choices-" + ++lists });
      input.setAttribute("list", list.id);
      input.after(list);
    }
  }

  /** @param {Event} e */
  function suggestSoon({ target, type }) {
    if (!(target instanceof HTMLInputElement) || !target.dataset.choices) return;
    clearTimeout(timer);
    timer = setTimeout(() => suggest(target), type === "input" ? typingPause : 0);
  }

  document.addEventListener("focusin", suggestSoon);
  document.addEventListener("input", suggestSoon);
  document.addEventListener("htmx:afterSettle", prepareFields);
  prepareFields();
})();
