// Shows the progress of an upload. The form also works without this script.
"use strict";

(() => {
  /**
   * @param {Event} e
   * @param {string} text
   */
  function showProgress(e, text) {
    const at = /** @type {Element} */ (e.target).closest("form")?.querySelector("#uploaded");
    if (at && at.textContent !== text) at.textContent = text;
  }

  // A response that takes long can begin with comments such as <!--progress Half done.-->.
  document.addEventListener("htmx:beforeSend", (e) => {
    const xhr = /** @type {XMLHttpRequest} */ (/** @type {CustomEvent} */ (e).detail.xhr);
    xhr.upload.addEventListener("progress", ({ loaded, total }) => {
      if (total) showProgress(e, loaded < total ? "Sent " + Math.floor((100 * loaded) / total) + " %" : "Working");
    });
    xhr.addEventListener("progress", () => {
      const latest = /<!--progress (.*)-->\n$/.exec(xhr.responseText.slice(-200));
      if (latest) showProgress(e, latest[1]);
    });
    xhr.addEventListener("load", () => showProgress(e, ""));
  });
  document.addEventListener("htmx:sendError", (e) => showProgress(e, "The connection was lost during the upload. Try again."));
})();
