// Handles the checkboxes in the lists of devices and alarms: their count, "select all", and the shortcut x.
(() => {
  "use strict";

  const boxes = () => /** @type {HTMLInputElement[]} */ ([...document.querySelectorAll("tbody input[form=selection]")]);

  function updateCount() {
    const page = document.getElementById("tick-page");
    const shown = document.getElementById("ticked");
    if (!(page instanceof HTMLInputElement) || !shown) return;
    const ticked = boxes().filter((box) => box.checked).length;
    shown.textContent = String(ticked);
    page.checked = ticked === boxes().length;
    page.indeterminate = ticked > 0 && !page.checked;
  }

  document.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLInputElement && target.id === "tick-page") for (const box of boxes()) box.checked = target.checked;
    updateCount();
  });
  document.addEventListener("keydown", (e) => {
    if (e.key !== "x" || e.ctrlKey || e.metaKey || e.altKey || !document.body.hasAttribute("data-keys")) return;
    const row = e.target instanceof Element ? e.target.closest("tbody tr") : null;
    const box = row && row.querySelector("input[type=checkbox]");
    if (box instanceof HTMLInputElement) box.click();
  });
  document.addEventListener("reset", () => setTimeout(updateCount)); // the event comes before the boxes are cleared
  window.addEventListener("pageshow", updateCount);
})();
