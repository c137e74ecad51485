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
  // The response to a button with data-download is a file, so the browser must submit the form instead of htmx.
  document.addEventListener("click", (e) => {
    const button = e.target instanceof Element && e.target.closest("button[data-download]");
    if (!(button instanceof HTMLButtonElement) || !button.form) return;
    e.preventDefault();
    const { form } = button;
    const { action } = form;
    form.querySelector("input[name=submission]")?.setAttribute("value", crypto.getRandomValues(new Uint32Array(4)).join("-"));
    form.action = button.formAction;
    form.submit();
    form.action = action;
  });
  document.addEventListener("htmx:sendError", (e) => showProgress(e, "The connection was lost during the upload. Try again."));
})();
