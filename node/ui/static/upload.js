// Says how far an upload is. Without it the form posts all the same.
"use strict";

(() => {
  /**
   * @param {Event} e
   * @param {string} text
   */
  function say(e, text) {
    const at = /** @type {Element} */ (e.target).querySelector("#uploaded");
    if (at && at.textContent !== text) at.textContent = text;
  }

  document.addEventListener("htmx:xhr:progress", (e) => {
    const { loaded, total } = /** @type {CustomEvent} */ (e).detail;
    if (total) say(e, loaded < total ? "Sent " + Math.floor((100 * loaded) / total) + " %" : "Storing");
  });
  document.addEventListener("htmx:sendError", (e) => say(e, "The connection broke during the upload. Try again."));
})();
