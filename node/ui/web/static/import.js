// Runs on the pages that import devices. It previews a file as soon as the user chooses it, and
// afterwards offers a download of the failed lines. The browser builds that download from the
// original file, because the lines contain keys, which the server never reveals.
"use strict";

(() => {
  if ("importing" in window) return;
  Object.defineProperty(window, "importing", { value: true });

  /** How much of a CSV file the preview sends. */
  const previewBytes = 64 << 10;

  /** The file that was sent last from this page. @type {File | null} */
  let sent = null;

  /** The encoding that the user named for that file, or "". */
  let sentEncoding = "";

  /**
   * previewFile has the server check a chosen file, and shows the result. Of a large CSV file it sends
   * only the first lines.
   * @param {HTMLInputElement} input
   */
  async function previewFile(input) {
    const file = input.files && input.files[0];
    const form = input.form;
    const chosen = document.getElementById("chosen");
    const format = form && form.elements.namedItem("format");
    if (!file || !form || !chosen || !(format instanceof HTMLSelectElement)) return;
    sent = file;
    chosen.textContent = file.name + ", " + (file.size < 1e6 ? Math.ceil(file.size / 1000) + " kB" : (file.size / 1e6).toFixed(1) + " MB");
    const encoding = String(new FormData(form).get("encoding") || "");
    sentEncoding = encoding;
    const head = new Uint8Array(await file.slice(0, previewBytes).arrayBuffer());
    const isWorkbook = await file.slice(0, 4).text() === "PK\x03\x04";
    // UTF-16 and UTF-32, which have zero bytes, cannot be cut behind the byte of a line break.
    const whole = format.value !== "csv" || isWorkbook || file.size <= previewBytes || head.includes(0);
    const end = whole ? file.size : Math.max(head.lastIndexOf(10), head.lastIndexOf(13)) + 1;
    const data = new FormData();
    data.set("proof", /** @type {HTMLInputElement} */ (form.elements.namedItem("proof")).value);
    data.set("submission", ""); // a preview may be repeated; see oldpage.go for a form without this field
    data.set("do", "check");
    data.set("format", format.value);
    data.set("encoding", encoding);
    if (new FormData(form).has("update")) data.set("update", "on");
    data.set("file", file.slice(0, end), file.name);
    const answer = await fetch("/ui/devices/import", { method: "POST", body: data });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const from = page.getElementById("looks"), to = document.getElementById("looks");
    if (from && to) to.replaceWith(document.adoptNode(from));
  }

  /**
   * splitRecords splits CSV text into records, each with the number of its first line. A quoted cell may
   * contain line breaks.
   * @param {string} text
   */
  function splitRecords(text) {
    const list = [];
    let from = 0, first = 1, line = 1, quoted = false;
    for (let i = 0; i < text.length; i++) {
      if (text[i] === '"') quoted = !quoted;
      if (text[i] !== "\n") continue;
      line++;
      if (quoted) continue;
      list.push({ line: first, text: text.slice(from, i + 1) });
      from = i + 1;
      first = line;
    }
    if (from < text.length) list.push({ line: first, text: text.slice(from) + "\n" });
    return list;
  }

  /**
   * decodeFile returns the text of a file, and whether that is Unicode. A file in a legacy code page whose name
   * is not known is returned with one character for each byte, so that its lines can be copied unchanged.
   * @param {File} file
   */
  async function decodeFile(file) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const marked = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : bytes[0] === 0xef && bytes[1] === 0xbb ? "utf-8" : "";
    let text, isUnicode = true;
    try {
      text = new TextDecoder(marked || file === sent && sentEncoding || "utf-8", { fatal: true }).decode(bytes);
    } catch {
      text = Array.from(bytes, (b) => String.fromCharCode(b)).join("");
      isUnicode = false;
    }
    if (/^[^\r\n]*\r+[^\r\n]/.test(text)) text = text.replace(/\r\n?/g, "\n"); // lines that end with CR alone
    return { text, isUnicode };
  }

  /**
   * downloadFailedLines saves a CSV file with the header and the lines that failed. results is the URL
   * of the import's results.
   * @param {File} file
   * @param {string} results
   */
  async function downloadFailedLines(file, results) {
    const outcome = await (await fetch(results)).text();
    const bad = new Set(splitRecords(outcome).filter((r) => /^\d+;("([^"]|"")*"|[^;]*);error;/.test(r.text)).map((r) => parseInt(r.text, 10)));
    const { text, isUnicode } = await decodeFile(file);
    const first = parseInt(splitRecords(outcome)[1].text, 10); // all lines before this one are the header
    const lines = splitRecords(text).filter((r) => r.line < first || bad.has(r.line)).map((r) => r.text).join("");
    const content = isUnicode ? "\ufeff" + lines : Uint8Array.from(lines, (c) => c.charCodeAt(0));
    const a = document.createElement("a");
    a.href = URL.createObjectURL(new Blob([content], { type: "text/csv" }));
    a.download = file.name.replace(/(\.[a-z]+)?$/i, "-to-change.csv");
    a.click();
    setTimeout(() => URL.revokeObjectURL(a.href), 10000);
  }

  /** toggleDownloadButton shows the button once the import has ended with failed lines. */
  function toggleDownloadButton() {
    const box = /** @type {HTMLElement | null} */ (document.querySelector(".small-file"));
    if (box) box.hidden = !document.querySelector("[data-over]");
  }

  document.addEventListener("change", (e) => {
    const input = e.target;
    if (!(input instanceof HTMLInputElement || input instanceof HTMLSelectElement)) return;
    const box = input.closest(".small-file");
    if (box instanceof HTMLElement && input instanceof HTMLInputElement && input.files && input.files[0]) {
      downloadFailedLines(input.files[0], box.dataset.results || "");
      input.value = "";
    } else if (input.closest("form.import")) {
      const file = document.getElementById("file");
      if (file instanceof HTMLInputElement) previewFile(file);
    }
  });

  document.addEventListener("click", (e) => {
    const box = e.target instanceof Element ? e.target.closest(".small-file label") : null;
    const at = box && box.closest(".small-file");
    if (!(at instanceof HTMLElement) || !sent) return;
    e.preventDefault(); // the script still has the file, so the user need not choose it again
    downloadFailedLines(sent, at.dataset.results || "");
  });

  for (const name of ["dragover", "dragleave", "drop"]) {
    document.addEventListener(name, (e) => {
      const drop = e.target instanceof Element ? e.target.closest(".drop") : null;
      if (!drop || !(e instanceof DragEvent)) return;
      e.preventDefault();
      drop.classList.toggle("over", name === "dragover");
      const input = drop.querySelector("input");
      if (name !== "drop" || !input || !e.dataTransfer || !e.dataTransfer.files.length) return;
      input.files = e.dataTransfer.files;
      input.dispatchEvent(new Event("change", { bubbles: true }));
    });
  }

  new MutationObserver(toggleDownloadButton).observe(document.body, { childList: true, subtree: true });
  toggleDownloadButton();
})();
