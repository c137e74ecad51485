// Files of devices: what the first lines are taken for as soon as a file is chosen, and a file of
// only those lines that need a change. That one is made here, out of the file itself: it has keys,
// which the server shows to nobody.
"use strict";

(() => {
  if ("importing" in window) return;
  Object.defineProperty(window, "importing", { value: true });

  /** How much of a file is looked at before it is sent, in bytes. */
  const head = 64 << 10;

  /** The file that was sent last from this page. @type {File | null} */
  let sent = null;

  /** @param {HTMLInputElement} input */
  async function look(input) {
    const file = input.files && input.files[0];
    const form = input.form;
    const chosen = document.getElementById("chosen");
    const format = form && form.elements.namedItem("format");
    if (!file || !form || !chosen || !(format instanceof HTMLSelectElement)) return;
    sent = file;
    chosen.textContent = file.name + ", " + (file.size < 1e6 ? Math.ceil(file.size / 1000) + " kB" : (file.size / 1e6).toFixed(1) + " MB");
    const whole = format.value !== "csv" || file.size <= head;
    const bytes = new Uint8Array(await (whole ? file : file.slice(0, head)).arrayBuffer());
    const wide = bytes[0] > 0xfd || !bytes[0] || !bytes[1]; // UTF-16
    const end = whole || wide ? bytes.length : Math.max(bytes.lastIndexOf(10), bytes.lastIndexOf(13)) + 1;
    const data = new FormData();
    data.set("proof", /** @type {HTMLInputElement} */ (form.elements.namedItem("proof")).value);
    data.set("do", "check");
    data.set("format", format.value);
    if (new FormData(form).has("update")) data.set("update", "on");
    data.set("file", new Blob([bytes.subarray(0, end)]), file.name);
    const answer = await fetch("/ui/devices/import", { method: "POST", body: data });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const from = page.getElementById("looks"), to = document.getElementById("looks");
    if (from && to) to.replaceWith(document.adoptNode(from));
  }

  /**
   * records are the lines of a CSV file with the number of the first line of text of each; a cell
   * in quotes may have line breaks.
   * @param {string} text
   */
  function records(text) {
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

  /** @param {File} file */
  async function textOf(file) {
    const bytes = await file.arrayBuffer();
    const [a, b] = new Uint8Array(bytes.slice(0, 2));
    const text = new TextDecoder(a === 0xff || b === 0 ? "utf-16le" : a === 0xfe || a === 0 ? "utf-16be" : "utf-8").decode(bytes);
    return /^[^\r\n]*\r+[^\r\n]/.test(text) ? text.replace(/\r/g, "\n") : text; // lines that end with CR alone
  }

  /**
   * @param {File} file
   * @param {string} results
   */
  async function badLines(file, results) {
    const outcome = await (await fetch(results)).text();
    const bad = new Set(records(outcome).filter((r) => /^\d+;("([^"]|"")*"|[^;]*);error;/.test(r.text)).map((r) => parseInt(r.text, 10)));
    const all = records(await textOf(file));
    const first = parseInt(records(outcome)[1].text, 10); // the header stands above this line
    const a = document.createElement("a");
    a.href = URL.createObjectURL(new Blob(["\ufeff", ...all.filter((r) => r.line < first || bad.has(r.line)).map((r) => r.text)], { type: "text/csv" }));
    a.download = file.name.replace(/(\.[a-z]+)?$/i, "-to-change.csv");
    a.click();
    setTimeout(() => URL.revokeObjectURL(a.href), 10000);
  }

  /** offer shows the button as soon as the file is over and has bad lines. */
  function offer() {
    const box = /** @type {HTMLElement | null} */ (document.querySelector(".small-file"));
    if (box) box.hidden = !document.querySelector("[data-over]");
  }

  document.addEventListener("change", (e) => {
    const input = e.target;
    if (!(input instanceof HTMLInputElement || input instanceof HTMLSelectElement)) return;
    const box = input.closest(".small-file");
    if (box instanceof HTMLElement && input instanceof HTMLInputElement && input.files && input.files[0]) {
      badLines(input.files[0], box.dataset.results || "");
      input.value = "";
    } else if (input.closest("form.import")) {
      const file = document.getElementById("file");
      if (file instanceof HTMLInputElement) look(file);
    }
  });

  document.addEventListener("click", (e) => {
    const box = e.target instanceof Element ? e.target.closest(".small-file label") : null;
    const at = box && box.closest(".small-file");
    if (!(at instanceof HTMLElement) || !sent) return;
    e.preventDefault(); // the file is still at hand
    badLines(sent, at.dataset.results || "");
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

  new MutationObserver(offer).observe(document.body, { childList: true, subtree: true });
  offer();
})();
