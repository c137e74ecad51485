// The form for a new device: one step at a time, and a field that was wrong is checked again
// while somebody types. Without this all steps stand below one another.
"use strict";

(() => {
  /** The pause after the last letter, in ms. */
  const rest = 300;
  let typing = 0;

  const steps = () => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(".wizard .step")]);

  /** @param {string} id */
  function show(id) {
    const all = steps();
    if (!all.some((s) => s.id === id)) return;
    for (const s of all) s.hidden = s.id !== id;
    for (const li of document.querySelectorAll(".steps li")) {
      const a = li.querySelector("a");
      if (a && a.getAttribute("href") === "#" + id) li.setAttribute("aria-current", "step");
      else li.removeAttribute("aria-current");
    }
  }

  /** mark lets fields say to screen readers what is seen. */
  function mark() {
    for (const f of document.querySelectorAll(".wizard .field")) {
      const input = f.querySelector("input, select, textarea");
      if (!input || input.getAttribute("type") === "radio") continue;
      if (f.querySelector(".say.wrong")) input.setAttribute("aria-invalid", "true");
      else input.removeAttribute("aria-invalid");
    }
  }

  function begin() {
    const all = steps();
    if (all.length === 0) return;
    const wrong = /** @type {HTMLElement | null} */ (document.querySelector(".wizard [aria-invalid]"));
    const at = wrong && wrong.closest(".step");
    show(at ? at.id : location.hash.slice(1) || all[0].id);
    if (steps().every((s) => !s.hidden)) show(all[0].id);
    if (wrong) wrong.focus();
  }

  document.addEventListener("click", (e) => {
    const a = e.target instanceof Element ? e.target.closest(".steps a, .wizard .form-end a[href^='#']") : null;
    if (!a) return;
    e.preventDefault();
    show((a.getAttribute("href") || "").slice(1));
    window.scrollTo(0, 0);
  });

  document.addEventListener("input", (e) => {
    const field = e.target instanceof Element ? e.target.closest(".wizard .field") : null;
    if (!field || !field.querySelector(".say.wrong")) return;
    clearTimeout(typing);
    typing = setTimeout(() => /** @type {Element} */ (e.target).dispatchEvent(new Event("recheck")), rest);
  });

  document.addEventListener("change", () => clearTimeout(typing)); // the field is checked now

  document.addEventListener("keydown", (e) => {
    const form = e.target instanceof Element ? e.target.closest("form.wizard") : null;
    if (form instanceof HTMLFormElement && e.key === "Enter" && (e.ctrlKey || e.metaKey)) {
      form.requestSubmit(form.querySelector("button[value=register]"));
    }
  });

  document.addEventListener("htmx:afterSettle", mark);
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", begin);
  else begin();
})();
