// Runs on the pages of a device. While the user fills in a form, it shows the resulting command and
// any invalid value. It also handles the keyboard shortcuts of table rows.
"use strict";

(() => {
  /**
   * commandOf returns the command that a form will send.
   * @param {HTMLFormElement} form
   */
  function commandOf(form) {
    const of = new FormData(form);
    return (form.dataset.shape || "").replace(/\{(\w+)\}/g, (_, name) => {
      const value = String(of.get(name) || "");
      const text = form.dataset.type === "String" || name === "value" && /[\s"]/.test(value);
      return text ? JSON.stringify(value) : value;
    }).trim();
  }

  /** @param {HTMLFormElement} form */
  function updatePreview(form) {
    const line = form.querySelector("[data-command]");
    if (line) line.textContent = commandOf(form);
    const say = form.querySelector("[data-say]");
    const wrong = /** @type {HTMLInputElement | null} */ (form.querySelector("input:invalid"));
    if (say) say.textContent = wrong ? wrong.validationMessage : "";
  }

  function initForms() {
    for (const form of document.querySelectorAll("form[data-shape]")) {
      updatePreview(/** @type {HTMLFormElement} */ (form));
      const field = /** @type {HTMLElement | null} */ (form.querySelector("input:not([type=hidden]), select"));
      if (field && !form.contains(document.activeElement)) field.focus({ preventScroll: true });
    }
  }

  /** @param {KeyboardEvent} e */
  function handleRowKey(e) {
    const on = e.target instanceof Element ? e.target : null;
    if (!on || on.matches("input, select, textarea") || e.ctrlKey || e.metaKey || e.altKey || !document.body.hasAttribute("data-keys")) return;
    const row = on.closest("tr");
    const button = row && row.querySelector('[data-does="' + CSS.escape(e.key) + '"]');
    if (button instanceof HTMLElement) {
      e.preventDefault();
      button.click();
    }
  }

  document.addEventListener("input", (e) => {
    const form = e.target instanceof Element ? e.target.closest("form[data-shape]") : null;
    if (form) updatePreview(/** @type {HTMLFormElement} */ (form));
  });
  document.addEventListener("keydown", handleRowKey);
  document.addEventListener("htmx:afterSettle", initForms);
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", initForms);
  else initForms();
})();
