// Shows the progress of an upload. The form also works without this script.
"use strict";

(() => {
  /**
   * @param {Event} e
   * @param {string} text
   */
  function showProgress(e, text) {
    const at = /** @type {Element} */ (e.target).querySelector("#uploaded");
    if (at && at.textContent !== text) at.textContent = text;
  }

  document.addEventListener("htmx:xhr:progress", (e) => {
    const { loaded, total } = /** @type {CustomEvent} */ (e).detail;
    if (total) showProgress(e, loaded < total ? "Sent " + Math.floor((100 * loaded) / total) + " %" : "Storing");
  });
  document.addEventListener("htmx:sendError", (e) => showProgress(e, "The connection was lost during the upload. Try again."));
})();
