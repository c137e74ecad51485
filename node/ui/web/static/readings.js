// Runs on the page that imports readings. The form also works without it.
"use strict";

(() => {
  /** How much of a CSV file is sent to show its first rows. The server searches all of that for letters that need an encoding. */
  const sampledBytes = 16 << 20;

  /**
   * putFileLast moves the file behind the settings, which the server must know when the file arrives.
   * @param {FormData} data
   * @param {boolean} isForSample
   */
  function putFileLast(data, isForSample) {
    const file = data.get("file");
    data.delete("file");
    if (!(file instanceof File) || !file.name) return;
    const isCut = isForSample && file.size > sampledBytes && /\.(csv|tsv|txt)$/i.test(file.name);
    data.append("file", isCut ? file.slice(0, sampledBytes) : file, file.name);
  }

  const form = document.querySelector("form.readings");
  form?.addEventListener("formdata", (e) => putFileLast(/** @type {FormDataEvent} */ (e).formData, false));
  form?.addEventListener("htmx:configRequest", (e) => {
    const { formData, path } = /** @type {CustomEvent} */ (e).detail;
    putFileLast(formData, path.endsWith("?new"));
  });
})();
