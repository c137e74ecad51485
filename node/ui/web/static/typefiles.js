// Lets the user drop files and folders on the form that uploads object definitions. The form also works without this script.
"use strict";

(() => {
  /**
   * handleFileDrop puts a file that is dropped anywhere on an upload form into its file field.
   * @param {DragEvent} e
   */
  async function handleFileDrop(e) {
    const field = e.target instanceof Element && e.target.closest("form.upload")?.querySelector("input[type=file]");
    if (!(field instanceof HTMLInputElement) || !e.dataTransfer) return;
    e.preventDefault();
    if (e.type !== "drop") return;
    const entries = [...e.dataTransfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
    if (field.form?.querySelector("[webkitdirectory]") && entries.some((entry) => entry.isDirectory)) {
      setFiles(field, (await Promise.all(entries.map(filesOf))).flat());
    } else {
      field.files = e.dataTransfer.files;
    }
    field.dispatchEvent(new Event("change", { bubbles: true }));
  }

  /** hiddenPath matches the path of a file that is hidden, or a by-product of macOS. */
  const hiddenPath = /\/(\.|__MACOSX\/)/;

  /**
   * filesOf returns a dropped file, or the XML files below a dropped folder.
   * @param {FileSystemEntry} entry
   * @returns {Promise<File[]>}
   */
  async function filesOf(entry) {
    if (entry.isFile) return [await new Promise((done, failed) => /** @type {FileSystemFileEntry} */ (entry).file(done, failed))];
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
    const files = [];
    for (;;) {
      /** @type {FileSystemEntry[]} */
      const some = await new Promise((done, failed) => reader.readEntries(done, failed));
      if (some.length === 0) return files;
      for (const inner of some) {
        if (!hiddenPath.test(`/${inner.name}/`) && (inner.isDirectory || /\.xml$/i.test(inner.name))) files.push(...await filesOf(inner));
      }
    }
  }

  /**
   * @param {HTMLInputElement} field
   * @param {File[]} files
   */
  function setFiles(field, files) {
    const list = new DataTransfer();
    for (const file of files.sort((a, b) => (a.name < b.name ? -1 : 1))) list.items.add(file);
    field.files = list.files;
  }

  /**
   * keepXMLFiles spares the upload of all else that a chosen folder has.
   * @param {Event} e
   */
  function keepXMLFiles({ target: field }) {
    if (!(field instanceof HTMLInputElement) || !field.webkitdirectory) return;
    setFiles(field, [...field.files ?? []].filter((f) => /\.xml$/i.test(f.name) && !hiddenPath.test(f.webkitRelativePath)));
  }

  document.addEventListener("dragover", handleFileDrop);
  document.addEventListener("drop", handleFileDrop);
  document.addEventListener("change", keepXMLFiles, true);
})();
