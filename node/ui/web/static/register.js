// Shows the form for a new device one step at a time, and checks an invalid field again while the
// user types. Without this script all steps are shown at once.
"use strict";

(() => {
  /** The pause after the last keystroke, in ms. */
  const recheckDelay = 300;
  let recheckTimer = 0;

  const steps = () => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(".wizard .step")]);

  /** @param {string} id */
  function showStep(id) {
    const all = steps();
    if (!all.some((s) => s.id === id)) return;
    for (const s of all) s.hidden = s.id !== id;
    for (const li of document.querySelectorAll(".steps li")) {
      const a = li.querySelector("a");
      if (a && a.getAttribute("href") === "#" + id) li.setAttribute("aria-current", "step");
      else li.removeAttribute("aria-current");
    }
  }

  /** markInvalidFields sets aria-invalid on the fields that show an error, for screen readers. */
  function markInvalidFields() {
    for (const f of document.querySelectorAll(".wizard .field")) {
      const input = f.querySelector("input, select, textarea");
      if (!input || input.getAttribute("type") === "radio") continue;
      if (f.querySelector(".say.wrong")) input.setAttribute("aria-invalid", "true");
      else input.removeAttribute("aria-invalid");
    }
  }

  /** initWizard shows the step with the first error, or else the step in the URL, or else the first one. */
  function initWizard() {
    const all = steps();
    if (all.length === 0) return;
    const wrong = /** @type {HTMLElement | null} */ (document.querySelector(".wizard [aria-invalid]"));
    const at = wrong && wrong.closest(".step");
    showStep(at ? at.id : location.hash.slice(1) || all[0].id);
    if (steps().every((s) => !s.hidden)) showStep(all[0].id);
    if (wrong) wrong.focus();
  }

  document.addEventListener("click", (e) => {
    const a = e.target instanceof Element ? e.target.closest(".steps a, .wizard .form-end a[href^='#']") : null;
    if (!a) return;
    e.preventDefault();
    showStep((a.getAttribute("href") || "").slice(1));
    window.scrollTo(0, 0);
  });

  document.addEventListener("input", (e) => {
    const field = e.target instanceof Element ? e.target.closest(".wizard .field") : null;
    if (!field || !field.querySelector(".say.wrong")) return;
    clearTimeout(recheckTimer);
    recheckTimer = setTimeout(() => /** @type {Element} */ (e.target).dispatchEvent(new Event("recheck")), recheckDelay);
  });

  document.addEventListener("change", () => clearTimeout(recheckTimer)); // a change triggers the check itself

  document.addEventListener("keydown", (e) => {
    const form = e.target instanceof Element ? e.target.closest("form.wizard") : null;
    if (form instanceof HTMLFormElement && e.key === "Enter" && (e.ctrlKey || e.metaKey)) {
      form.requestSubmit(form.querySelector("button[value=register]"));
    }
  });

  document.addEventListener("htmx:afterSettle", markInvalidFields);
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", initWizard);
  else initWizard();
})();
