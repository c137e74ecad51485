// Turns a field with the attribute data-selection into the control for selections of devices; see selection.go.
// The original field is hidden, and always holds the chips followed by the typed text. A form therefore submits what the
// control shows, whether or not the text has become a chip.
"use strict";

(() => {
  const typingPause = 200; // in milliseconds

  /** @typedef {{kind: string, name: string, detail?: string, filter: string, text?: string}} Choice */
  /** @typedef {{chips?: Record<string, {label: string, invalid?: boolean}>, count?: string, note?: string, meant?: string}} Summary */

  /**
   * splitTerms divides a filter into its terms. It closes an open quotation, which would swallow the next term.
   * @param {string} filter
   */
  const splitTerms = (filter) => [...filter.match(/(?:"[^"]*"?|[^"\p{White_Space}])+/gu) ?? []].map((t) => t.split('"').length % 2 ? t : t + '"');

  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Tag} tag
   * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
   * @param {(Node | string)[]} children
   */
  function element(tag, properties, ...children) {
    const made = Object.assign(document.createElement(tag), properties);
    made.append(...children);
    return made;
  }

  /** A Lookup asks the server one question at a time, and drops the answer to an outdated one. */
  class Lookup {
    timer = 0;
    request = new AbortController();

    /**
     * @param {string} path
     * @param {(answer: any) => void} show
     */
    constructor(path, show) {
      this.path = path;
      this.show = show;
    }

    cancel() {
      clearTimeout(this.timer);
      this.request.abort();
    }

    /**
     * @param {Record<string, string>} query
     * @param {number} delay
     */
    ask(query, delay) {
      this.cancel();
      const { signal } = this.request = new AbortController();
      const headers = { "X-Refresh": "yes" }; // a page that reloads itself must not keep an idle session alive
      const send = () => fetch(this.path + "?" + new URLSearchParams(query), { signal, headers }).then((r) => r.json()).then(this.show, () => {});
      this.timer = setTimeout(send, delay);
    }
  }

  class Selector {
    /** @type {string[]} */ terms = [];
    /** @type {Choice[]} */ choices = [];
    /** @type {NonNullable<Summary["chips"]>} */ labels = {};
    active = -1; // the index of the highlighted choice
    chips = element("span", { className: "chips" });
    count = element("span", { className: "count", role: "status" });
    note = element("p", { className: "advice", role: "status" });
    summary = new Lookup("/ui/choices/selection", (answer) => this.showSummary(answer));
    suggestions = new Lookup("/ui/choices/terms", (answer) => this.showChoices(answer));

    /** @param {HTMLInputElement} field */
    constructor(field) {
      const hadFocus = document.activeElement === field;
      this.field = field;
      this.isRequired = field.required;
      this.isFilter = field.form?.hasAttribute("data-filter");
      this.list = element("ul", { id: field.id + "-choices", role: "listbox", ariaLabel: "Suggestions", tabIndex: -1, hidden: true });
      // The visible input takes over the label, the hints and the errors of the field.
      const input = this.input = Object.assign(/** @type {HTMLInputElement} */ (field.cloneNode()), { role: "combobox", ariaAutoComplete: "list", ariaExpanded: "false" });
      for (const name of ["name", "value", "list", "class", "data-selection"]) input.removeAttribute(name);
      for (const name of ["id", "aria-label", "required", "autofocus"]) field.removeAttribute(name);
      input.setAttribute("aria-controls", this.list.id);
      field.hidden = true;
      const box = element("div", { className: "box" }, this.chips, input, this.count, this.list);
      const whole = element("div", { className: "selector" }, box, this.note);
      field.before(whole);
      whole.append(field);
      if (hadFocus) input.focus();

      input.addEventListener("input", () => { this.store(typingPause); this.suggest(typingPause); });
      input.addEventListener("keydown", (e) => this.handleKey(e));
      input.addEventListener("blur", () => this.close());
      box.addEventListener("mousedown", (e) => e.target !== input && e.preventDefault()); // the focus stays in the input
      box.addEventListener("click", (e) => [box, input].some((at) => at === e.target) && (input.focus(), this.suggest(0)));
      field.addEventListener("input", () => field.value !== this.text() && this.load()); // another script has set it
      field.form?.addEventListener("change", (e) => e.target === this.includeUnknown() && this.describe(0));
      this.load();
    }

    text() { return [...this.terms, this.input.value].join(" ").trim(); }

    /** includeUnknown returns the field with which an action includes the devices that an exclusion may cover. */
    includeUnknown() { return /** @type {HTMLInputElement | null | undefined} */ (this.field.form?.querySelector("[name=includeUnknown]")); }

    /** load shows the field's value. */
    load() {
      this.terms = splitTerms(this.field.value);
      this.input.value = "";
      this.showChips();
      this.describe(0);
    }

    /**
     * store gives the field what the control shows.
     * @param {number} delay
     */
    store(delay) {
      this.field.value = this.text();
      this.field.dispatchEvent(new Event("input", { bubbles: true }));
      this.describe(delay);
    }

    /**
     * set replaces the chips and the typed text. Without a text the change is complete, so a filter applies it.
     * @param {string} filter
     */
    set(filter, text = "") {
      this.terms = splitTerms(filter);
      this.input.value = text;
      this.close();
      this.showChips();
      this.input.focus();
      this.store(0);
      if (text) this.suggest(0);
      else this.field.dispatchEvent(new Event("change", { bubbles: true }));
    }

    /** @param {number} index */
    without(index) { return this.terms.filter((_, i) => i !== index).join(" "); }

    /**
     * edit turns a chip back into text.
     * @param {number} index
     */
    edit(index) { this.set(this.without(index) + " " + this.input.value, this.terms[index]); }

    showChips() {
      this.input.required = this.isRequired && this.terms.length === 0;
      this.chips.replaceChildren(...this.terms.map((term, i) => element("span", { className: "chip", title: term },
        element("span", { onclick: () => this.edit(i) }),
        element("button", { type: "button", onclick: () => this.set(this.without(i) + " " + this.input.value) }, "×"))));
      this.labelChips();
    }

    /** labelChips changes the chips in place, because one of their buttons may have the focus. */
    labelChips() {
      this.terms.forEach((term, i) => {
        const { label = term, invalid = false } = this.labels[term] ?? {};
        const chip = this.chips.children[i];
        chip.classList.toggle("invalid", invalid);
        chip.children[0].textContent = label;
        chip.children[1].ariaLabel = "Remove " + label;
      });
    }

    /** @param {number} delay */
    describe(delay) {
      const box = this.includeUnknown();
      const includeUnknown = !box ? "" : box.type === "checkbox" ? String(box.checked) : String(box.value === "true");
      this.summary.cancel();
      this.count.textContent = ""; // the old number is no longer true
      if (this.text()) this.summary.ask({ q: this.text(), includeUnknown }, delay);
      else this.note.replaceChildren();
    }

    /** @param {Summary} summary */
    showSummary({ chips = {}, count = "", note = "", meant }) {
      this.labels = chips;
      this.labelChips();
      this.count.textContent = count;
      this.note.replaceChildren();
      if (this.isFilter && this.field.value === this.field.defaultValue) return; // the page explains the applied filter
      const button = element("button", { type: "button", className: "as-link", onclick: () => this.set(meant ?? "") }, meant ?? "");
      this.note.append(...meant ? ["Do you mean the group? ", button] : [note]);
    }

    /** @param {number} delay */
    suggest(delay) {
      this.highlight(-1);
      this.suggestions.ask({ q: this.terms.join(" "), text: this.input.value, required: this.isRequired ? "true" : "" }, delay);
    }

    /** @param {Choice[]} choices */
    showChoices(choices) {
      this.choices = choices;
      this.list.replaceChildren(...choices.map((c, i) => element("li", { id: this.list.id + i, role: "option", onclick: () => this.set(c.filter, c.text) },
        element("small", {}, c.kind), " ", element("span", {}, c.name), " ", element("small", {}, c.detail ?? ""))));
      this.list.hidden = choices.length === 0;
      this.input.ariaExpanded = String(choices.length > 0);
      this.highlight(-1);
    }

    close() {
      this.suggestions.cancel();
      this.showChoices([]);
    }

    /** @param {number} index */
    highlight(index) {
      this.active = index;
      [...this.list.children].forEach((option, i) => option.ariaSelected = String(i === index));
      const option = this.list.children[index];
      option?.scrollIntoView({ block: "nearest" });
      if (option) this.input.setAttribute("aria-activedescendant", option.id);
      else this.input.removeAttribute("aria-activedescendant");
    }

    /** @param {KeyboardEvent} e */
    handleKey(e) {
      const isOpen = this.choices.length > 0, chosen = this.choices[this.active];
      if (e.isComposing) return;
      if (e.key === "ArrowDown" && !isOpen) this.suggest(0);
      else if (e.key === "ArrowDown") this.highlight(Math.min(this.active + 1, this.choices.length - 1));
      else if (e.key === "ArrowUp" && isOpen) this.highlight(Math.max(this.active - 1, -1));
      else if (e.key === "Escape" && isOpen) this.close();
      else if (e.key === "Enter" && chosen) this.set(chosen.filter, chosen.text);
      else if (e.key === "Enter" && !this.isFilter && (isOpen || this.input.value)) this.set(this.text()); // it would submit the form
      else if (e.key === "Backspace" && !this.input.value && this.terms.length > 0) this.edit(this.terms.length - 1);
      else return;
      e.preventDefault();
      e.stopPropagation();
    }
  }

  function prepareFields() {
    for (const field of document.querySelectorAll("input[data-selection]:not([hidden])")) new Selector(/** @type {HTMLInputElement} */ (field));
  }

  document.addEventListener("htmx:afterSettle", prepareFields);
  prepareFields();
})();
