// What a page does beside what the server wrote: it keeps live parts and times fresh, and has
// keys. Without it everything can be read and posted all the same.
"use strict";

(() => {
  /** @param {string} id */
  const byID = (id) => document.getElementById(id);

  // ---- times: "10 h ago" goes on by itself ----

  /**
   * span is a duration in the words of the server (package words).
   * @param {number} seconds
   */
  function span(seconds) {
    const s = Math.abs(seconds);
    if (s < 120) return Math.round(s) + " s";
    if (s < 7200) return Math.round(s / 60) + " min";
    if (s < 36000) {
      const m = Math.round(s / 600) * 10;
      return Math.floor(m / 60) + " h" + (m % 60 ? " " + (m % 60) + " min" : "");
    }
    if (s < 172800) return Math.round(s / 3600) + " h";
    return Math.round(s / 86400) + " days";
  }

  function tick() {
    for (const t of document.querySelectorAll("time[data-since]")) {
      const at = Date.parse(t.getAttribute("datetime") || "");
      if (isNaN(at)) continue;
      const s = (Date.now() - at) / 1000;
      const text = Math.abs(s) < 1 ? "now" : s > 0 ? span(s) + " ago" : "in " + span(s);
      if (t.textContent !== text) t.textContent = text;
    }
    for (const t of document.querySelectorAll("time[data-left]")) {
      const text = span(Math.max(0, (Date.parse(t.getAttribute("datetime") || "") - Date.now()) / 1000));
      if (t.textContent !== text) t.textContent = text;
    }
  }

  // ---- live parts ----

  /** @type {EventSource | null} */
  let stream = null;
  let heard = 0;
  let over = false;

  /**
   * The news of logs, which hold still while somebody has scrolled into them.
   * @type {Record<string, string>}
   */
  let held = {};

  /** @param {Record<string, string>} parts */
  function put(parts) {
    parts = { ...held, ...parts };
    held = {};
    for (const id in parts) {
      const at = byID(id);
      if (!at) continue;
      const typing = at.contains(document.activeElement) && document.activeElement instanceof HTMLInputElement;
      if (typing || at.hasAttribute("data-log") && at.getBoundingClientRect().top < 0) {
        held[id] = parts[id];
        continue;
      }
      const first = !at.dataset.live;
      at.dataset.live = "yes";
      if (at.dataset.html === parts[id]) continue;
      at.dataset.html = parts[id];
      if (first && same(at, parts[id])) continue;
      const focus = at.contains(document.activeElement) && document.activeElement ? document.activeElement.id : "";
      at.innerHTML = parts[id];
      const cookie = at.querySelector("[data-cookie]");
      if (cookie) document.cookie = cookie.getAttribute("data-cookie") || "";
      const again = focus && byID(focus);
      if (again) again.focus({ preventScroll: true });
      at.classList.add("fresh");
      setTimeout(() => at.classList.remove("fresh"), 2000);
      const htmx = /** @type {any} */ (window).htmx;
      if (htmx) htmx.process(at);
    }
    tick();
  }

  /**
   * same says that an element shows what the stream begins with.
   * @param {HTMLElement} at
   * @param {string} html
   */
  function same(at, html) {
    const t = document.createElement(at.tagName);
    t.innerHTML = html;
    return still(t) === still(at) && wordless(t) === wordless(at);
  }

  /**
   * wordless is what the elements show or do without a text: states of buttons, links, drawings.
   * @param {Element} of
   */
  function wordless(of) {
    const names = ["aria-pressed", "value", "href", "d", "width"];
    return JSON.stringify([...of.querySelectorAll("*")].map((e) => names.map((name) => e.getAttribute(name))));
  }

  /**
   * still is the text without the times that go on by themselves.
   * @param {Element} of
   */
  function still(of) {
    const copy = /** @type {Element} */ (of.cloneNode(true));
    for (const t of copy.querySelectorAll("time[data-since], time[data-left]")) t.textContent = "";
    return copy.textContent;
  }

  function follow() {
    const main = byID("main");
    const address = main && main.dataset.address;
    if (!address || document.hidden || over) return;
    const to = "/ui/events?for=" + encodeURIComponent(address);
    if (stream && stream.url.endsWith(to) && stream.readyState !== EventSource.CLOSED) return;
    leave();
    stream = new EventSource(to);
    stream.addEventListener("parts", (e) => { heard = Date.now(); put(JSON.parse(e.data)); state(); });
    stream.addEventListener("over", () => { over = true; leave(); state(); });
  }

  function leave() {
    if (stream) stream.close();
    stream = null;
    held = {};
  }

  function state() {
    const at = byID("live");
    if (!at || !heard) return;
    const late = over || Date.now() - heard > 5000;
    const text = !late ? "Live, " + at.dataset.node : "Not live since " + new Date(heard).toLocaleTimeString("en-GB");
    const said = at.firstElementChild;
    at.classList.toggle("off", late);
    if (said && said.textContent !== text) said.textContent = text;
  }

  // ---- keys ----

  const places = { o: "/ui/", a: "/ui/alarms", p: "/ui/operations", c: "/ui/cluster", d: "/ui/devices", f: "/ui/firmware", t: "/ui/types", m: "/ui/me" };
  let going = 0;

  /** @param {number} by */
  function row(by) {
    const rows = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("main tbody tr a:first-of-type, main .trail a")]);
    const at = rows.indexOf(/** @type {HTMLElement} */ (document.activeElement));
    const to = rows[Math.min(rows.length - 1, Math.max(0, at + by))];
    if (to) to.focus();
  }

  /**
   * hit goes through what the search found.
   * @param {HTMLElement} from
   * @param {number} by
   */
  function hit(from, by) {
    const all = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("#find, #hits a")]);
    const to = all[all.indexOf(from) + by];
    if (to) to.focus();
  }

  /** @param {KeyboardEvent} e */
  function key(e) {
    const on = /** @type {HTMLElement} */ (e.target);
    if (on.closest(".side .find") && (e.key === "ArrowDown" || e.key === "ArrowUp")) {
      hit(on, e.key === "ArrowDown" ? 1 : -1);
      e.preventDefault();
      return;
    }
    if (on.matches("input, select, textarea")) {
      if (e.key === "Escape") on.blur();
      return;
    }
    if (e.ctrlKey || e.metaKey || e.altKey || !document.body.hasAttribute("data-keys")) return;
    if (going && Date.now() - going < 1500 && e.key in places) {
      location.href = places[/** @type {keyof typeof places} */ (e.key)];
      return;
    }
    going = e.key === "g" ? Date.now() : 0;
    if (/^[1-9]$/.test(e.key)) {
      const tab = /** @type {HTMLElement | undefined} */ (document.querySelectorAll("main .tabs a, main [data-numbered]")[+e.key - 1]);
      if (tab) tab.click();
      return;
    }
    const button = /** @type {HTMLElement | null} */ (document.querySelector('[data-key="' + CSS.escape(e.key) + '"]'));
    if (e.key === "/") focusOn("find", e);
    else if (e.key === "f") focusOn("filter", e);
    else if (e.key === "j") row(1);
    else if (e.key === "k") row(-1);
    else if (e.key === "?") location.href = "/ui/keys";
    else if (button) { button.click(); e.preventDefault(); }
  }

  /**
   * @param {string} id
   * @param {KeyboardEvent} e
   */
  function focusOn(id, e) {
    const field = byID(id);
    if (!field) return;
    e.preventDefault();
    field.focus();
    if (field instanceof HTMLInputElement) field.select();
  }

  // ---- small helps ----

  /** @param {MouseEvent} e */
  function copied(e) {
    const b = e.target instanceof Element ? e.target.closest("[data-copy]") : null;
    if (!b) return;
    navigator.clipboard.writeText(b.getAttribute("data-copy") || "");
    b.classList.add("fresh");
    setTimeout(() => b.classList.remove("fresh"), 2000);
  }

  /**
   * outside tells a form which button was pressed that stands outside of it: htmx knows those
   * inside alone.
   * @param {MouseEvent} e
   */
  function outside(e) {
    const b = e.target instanceof Element ? e.target.closest("button[form][name]") : null;
    if (!(b instanceof HTMLButtonElement) || !b.form) return;
    const old = b.form.querySelector("[data-pressed]");
    if (old) old.remove();
    const said = document.createElement("input");
    said.type = "hidden";
    said.name = b.name;
    said.value = b.value;
    said.dataset.pressed = "";
    b.form.append(said);
  }

  /**
   * dropped hands a file that is dropped anywhere on an upload form to its field.
   * @param {DragEvent} e
   */
  function dropped(e) {
    const field = e.target instanceof Element && e.target.closest("form.upload")?.querySelector("input[type=file]");
    if (!(field instanceof HTMLInputElement) || !e.dataTransfer) return;
    e.preventDefault();
    if (e.type !== "drop") return;
    field.files = e.dataTransfer.files;
    field.dispatchEvent(new Event("change", { bubbles: true }));
  }

  function begin() {
    const tab = /** @type {HTMLElement | null} */ (document.querySelector(".tabs > [aria-current]"));
    tab?.parentElement?.scrollTo(tab.offsetLeft - (tab.parentElement.clientWidth - tab.offsetWidth) / 2, 0); // on a phone
    const zone = Intl.DateTimeFormat().resolvedOptions().timeZone || "";
    for (const f of document.querySelectorAll("input[data-zone]")) /** @type {HTMLInputElement} */ (f).value = zone;
    follow();
    tick();
  }

  document.addEventListener("keydown", key);
  document.addEventListener("click", copied);
  document.addEventListener("dragover", dropped);
  document.addEventListener("drop", dropped);
  document.addEventListener("click", outside, true);
  document.addEventListener("visibilitychange", () => (document.hidden ? leave() : follow()));
  // What was swapped in may be older than what the stream sent last: it begins anew.
  document.addEventListener("htmx:afterSettle", () => { leave(); begin(); });
  document.addEventListener("htmx:sendError", () => byID("unreached")?.removeAttribute("hidden"));
  // The error page of a proxy has no #main: in place of ours it would leave the window empty.
  document.addEventListener("htmx:beforeSwap", (e) => {
    const answer = /** @type {CustomEvent} */ (e).detail;
    const foreign = answer.xhr.status >= 500 && !answer.serverResponse.includes('id="main"');
    if (foreign) answer.shouldSwap = false;
    byID("unreached")?.toggleAttribute("hidden", !foreign);
  });
  window.addEventListener("pagehide", leave);
  setInterval(() => { tick(); state(); follow(); }, 1000);
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", begin);
  else begin();
})();
