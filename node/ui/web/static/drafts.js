// Keeps what the user has typed into one form while another form of the same page is submitted. The input waits in the
// tab's session storage until the page is shown again. Secrets and files are never stored.
"use strict";

(() => {
  const storageKey = "dormouse-drafts";
  const secretFields = /password|secret|token|authorization|headers|private|psk|key$|^code$/i; // as in rejectedform.go

  /** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Field */
  /** @typedef {Record<string, Record<string, string | boolean>>} Drafts the changed fields of each form */

  const postingForms = () => [.../** @type {NodeListOf<HTMLFormElement>} */ (document.querySelectorAll("main form[method=post]"))];
  const pageName = () => document.body.dataset.user + " " + location.pathname;

  /** @param {HTMLFormElement} form */
  const fieldsOf = (form) => /** @type {Field[]} */ ([...form.elements].filter((field) => field.matches(":is(input, textarea, select)[name]")));

  /**
   * formName tells a form from the others of its page. The forms of a list's rows differ in their hidden fields.
   * @param {HTMLFormElement} form
   */
  function formName(form) {
    const changing = ["proof", "submission", "edit-version", "once", "back"];
    const fields = fieldsOf(form).filter((field) => !changing.includes(field.name));
    return form.dataset.edit ?? fields.map((field) => field.name + (field.type === "hidden" ? "=" + field.value : "")).join("&");
  }

  /**
   * @param {Field} field
   * @returns {field is HTMLInputElement & {type: "checkbox" | "radio"}}
   */
  const isCheckable = (field) => field.type === "checkbox" || field.type === "radio";
  /** @param {Field} field */
  const fieldName = (field) => isCheckable(field) ? field.name + "=" + field.value : field.name;
  /** @param {Field} field */
  const stateOf = (field) => isCheckable(field) ? field.checked : field.value;

  /** @type {WeakSet<EventTarget>} */
  const touched = new WeakSet(); // the fields that the user has changed, unlike those that a script fills in

  /** @param {HTMLFormElement} form */
  function draftOf(form) {
    const mayBeStored = (/** @type {Field} */ field) =>
      !["password", "file"].includes(field.type) && !secretFields.test(field.name) && !("secret" in field.dataset);
    const typed = fieldsOf(form).filter((field) => touched.has(field) && mayBeStored(field));
    // The old version lets the server notice a change that somebody else has made to the same fields.
    const version = typed.length > 0 ? fieldsOf(form).filter((field) => field.name === "edit-version") : [];
    return [...typed, ...version].map((field) => [fieldName(field), stateOf(field)]);
  }

  /** @returns {Drafts} */
  function readDrafts() {
    const stored = JSON.parse(sessionStorage.getItem(storageKey) ?? "{}");
    return stored.page === pageName() ? stored.drafts : {};
  }

  /** @param {Drafts} drafts */
  function writeDrafts(drafts) {
    if (Object.keys(drafts).length === 0) sessionStorage.removeItem(storageKey);
    else sessionStorage.setItem(storageKey, JSON.stringify({ page: pageName(), drafts }));
  }

  /** @param {SubmitEvent} e */
  function storeOtherForms({ target }) {
    if (!(target instanceof HTMLFormElement) || target.getAttribute("method") !== "post") return;
    const drafts = readDrafts(); // a confirmation may stand between the form and its page
    for (const form of postingForms()) {
      const draft = form === target ? [] : draftOf(form);
      delete drafts[formName(form)];
      if (draft.length > 0) drafts[formName(form)] = Object.fromEntries(draft);
    }
    writeDrafts(drafts);
  }

  /**
   * @param {HTMLFormElement} form
   * @param {Record<string, string | boolean>} draft
   */
  function restore(form, draft) {
    for (const field of fieldsOf(form)) {
      const state = draft[fieldName(field)];
      if (state === undefined || state === stateOf(field)) continue;
      if (isCheckable(field)) field.checked = state === true;
      else field.value = String(state);
      if (field.type === "hidden") continue;
      touched.add(field);
      field.closest("details")?.setAttribute("open", "");
      if (form.querySelector(".unsaved")) continue;
      form.append(Object.assign(document.createElement("p"), { className: "unsaved small t-late", textContent: "Your input in this form has not been saved yet." }));
    }
  }

  function restoreDrafts() {
    const drafts = readDrafts();
    for (const form of postingForms()) {
      restore(form, drafts[formName(form)] ?? {});
      delete drafts[formName(form)];
    }
    writeDrafts(drafts);
  }

  document.addEventListener("input", ({ target }) => target && touched.add(target));
  document.addEventListener("submit", storeOtherForms, true);
  document.addEventListener("htmx:afterSettle", restoreDrafts);
  restoreDrafts();
})();
