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

  document.addEventListener("click", ignoreSecondClick, true);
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
   * @param {HTMLTextAreaElement} area
   */
  function addPicker(area) {
    const picker = Object.assign(document.createElement("input"), { type: "search", placeholder: "Search and add", autocomplete: "off" });
    picker.setAttribute("aria-label", "Search and add to " + (area.labels[0]?.textContent || "the list"));
    Object.assign(picker.dataset, area.dataset);
    delete area.dataset.choices;
    const add = () => {
      if (![...picker.list?.options ?? []].some((option) => option.value === picker.value)) return;
      const lines = area.value.split("\n").filter((line) => line.trim() && line !== picker.value);
      area.value = [...lines, picker.value].join("\n");
      picker.value = "";
    };
    picker.addEventListener("change", add);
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
