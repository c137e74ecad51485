// Runs on every page. It keeps live parts and relative times up to date, and handles keyboard
// shortcuts. Pages and forms also work without it.
"use strict";

(() => {
  /** @param {string} id */
  const byID = (id) => document.getElementById(id);

  // ---- relative times, such as "10 h ago" ----

  /**
   * formatDuration formats a duration as the server's package words does.
   * @param {number} seconds
   */
  function formatDuration(seconds) {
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

  function updateTimes() {
    for (const t of document.querySelectorAll("time[data-since]")) {
      const at = Date.parse(t.getAttribute("datetime") || "");
      if (isNaN(at)) continue;
      const s = (Date.now() - at) / 1000;
      const text = Math.abs(s) < 1 ? "now" : s > 0 ? formatDuration(s) + " ago" : "in " + formatDuration(s);
      if (t.textContent !== text) t.textContent = text;
    }
    for (const t of document.querySelectorAll("time[data-left]")) {
      const s = (Date.parse(t.getAttribute("datetime") || "") - Date.now()) / 1000;
      const text = s >= 1 ? formatDuration(s) : "moment"; // follows the words "for another"
      if (t.textContent !== text) t.textContent = text;
    }
  }

  // ---- live parts ----

  const outOfDate = "This page is out of date.";
  const maxSilence = 15000; // in milliseconds; the node normally sends an event every two seconds

  /** @type {EventSource | null} */
  let stream = null;
  let lastEventTime = 0; // when the page was last known to be up to date
  let waitingSince = Date.now(); // when the node last sent an event, or the page began to wait for one
  let hasFailed = false; // the node has reported that it cannot load the page
  let streamEnded = false;

  /**
   * The HTML of the updates that updateParts has deferred, by the ID of their part.
   * @type {Record<string, string>}
   */
  let deferredParts = {};

  /**
   * updateParts replaces the content of live parts. It defers a part while the user types in it, has
   * scrolled into its log, or has opened one of its messages.
   * @param {Record<string, string>} parts
   */
  function updateParts(parts) {
    parts = { ...deferredParts, ...parts };
    deferredParts = {};
    for (const id in parts) {
      const at = byID(id);
      if (!at) continue;
      const typing = at.contains(document.activeElement) && document.activeElement instanceof HTMLInputElement;
      const reading = at.matches("[data-hold]:has(details[open])");
      if (typing || reading || at.hasAttribute("data-log") && at.getBoundingClientRect().top < 0) {
        deferredParts[id] = parts[id];
        continue;
      }
      const first = !at.dataset.live;
      at.dataset.live = "yes";
      if (at.dataset.html === parts[id]) continue;
      at.dataset.html = parts[id];
      if (first && alreadyShows(at, parts[id])) continue;
      const focus = at.contains(document.activeElement) && document.activeElement ? document.activeElement.id : "";
      at.innerHTML = parts[id];
      const cookie = at.querySelector("[data-cookie]");
      if (cookie) document.cookie = cookie.getAttribute("data-cookie") || "";
      const titled = at.querySelector("[data-title]");
      if (titled) document.title = titled.getAttribute("data-title") + " · dormouse";
      const again = focus && byID(focus);
      if (again) again.focus({ preventScroll: true });
      at.classList.add("fresh");
      setTimeout(() => at.classList.remove("fresh"), 2000);
      const htmx = /** @type {any} */ (window).htmx;
      if (htmx) htmx.process(at);
      document.dispatchEvent(new Event("parts:updated"));
    }
    updateTimes();
  }

  /**
   * alreadyShows reports whether an element already shows the HTML that the stream sends first.
   * @param {HTMLElement} at
   * @param {string} html
   */
  function alreadyShows(at, html) {
    const t = document.createElement(at.tagName);
    t.innerHTML = html;
    return textWithoutTimes(t) === textWithoutTimes(at) && visibleAttributes(t) === visibleAttributes(at);
  }

  /**
   * visibleAttributes lists the attributes that matter without a text: button states, links and
   * drawings.
   * @param {Element} of
   */
  function visibleAttributes(of) {
    const names = ["aria-pressed", "value", "href", "d", "width", "data-kind"];
    return JSON.stringify([...of.querySelectorAll(":not([name=submission])")].map((e) => names.map((name) => e.getAttribute(name))));
  }

  /**
   * textWithoutTimes returns an element's text without the relative times, which change by themselves.
   * @param {Element} of
   */
  function textWithoutTimes(of) {
    const copy = /** @type {Element} */ (of.cloneNode(true));
    for (const t of copy.querySelectorAll("time[data-since], time[data-left]")) t.textContent = "";
    return copy.textContent;
  }

  /** openStream subscribes to the page's live parts, unless the tab is hidden or already subscribed. */
  function openStream() {
    const main = byID("main");
    const address = main && main.dataset.address;
    if (!main || !address || document.hidden || streamEnded) return;
    const to = "/ui/events?for=" + encodeURIComponent(address);
    if (stream && stream.url.endsWith(to) && stream.readyState !== EventSource.CLOSED) return;
    closeStream();
    stream = new EventSource(to);
    stream.addEventListener("parts", (e) => {
      // The cause of an error page has gone. The outcome of a form stays until the user has read it.
      if (hasFailed && main.querySelector("[data-error-page]") && !main.querySelector("[data-form-error]")) location.replace(address);
      lastEventTime = Date.now();
      updateParts(JSON.parse(e.data));
      noteEvent("");
    });
    stream.addEventListener("present", (e) => markDepartedRows(new Set(JSON.parse(e.data))));
    stream.addEventListener("failing", (e) => noteEvent(JSON.parse(e.data)));
    stream.addEventListener("open", () => showUnavailable(false));
    stream.addEventListener("unavailable", (e) => showUnavailable(JSON.parse(e.data)));
    stream.addEventListener("over", (e) => {
      streamEnded = true;
      closeStream();
      showStreamStatus();
      if (e.data === '"session"') document.dispatchEvent(new Event("session:ended"));
    });
  }

  /**
   * markDepartedRows puts a warning into each row that has left its list, and removes it if the row has returned.
   * Such a row stays in place, so that the list does not move under the pointer. The cell for the warning names one
   * of the row's live parts in the attribute data-row-of.
   * @param {Set<string>} present the IDs of the live parts that the page has now
   */
  function markDepartedRows(present) {
    for (const cell of document.querySelectorAll("[data-row-of]")) {
      const warning = cell.querySelector(".departed");
      if (present.has(cell.getAttribute("data-row-of") || "")) {
        warning?.remove();
      } else if (!warning) {
        const note = cell.appendChild(document.createElement("span"));
        note.className = "sub departed";
        note.textContent = "This row has left the list, and may be out of date.";
      }
    }
  }

  /**
   * showUnavailable adds or removes the notice that the page's subject, such as a device, has been deleted or
   * is hidden from the user.
   * @param {boolean} unavailable
   */
  function showUnavailable(unavailable) {
    const reason = "What it shows has been deleted, or you no longer have access to it.";
    showNotice("unavailable", "This page is no longer updated.", unavailable ? reason : "");
  }

  /**
   * noteEvent records an event of the stream.
   * @param {string} failure why the node cannot refresh the page, or "" if it can
   */
  function noteEvent(failure) {
    waitingSince = Date.now();
    hasFailed = failure !== "";
    showNotice("failing", outOfDate, failure);
    showStreamStatus();
  }

  /** restartStream ends the subscription, and subscribes anew unless the tab is hidden. */
  function restartStream() {
    closeStream();
    waitingSince = Date.now();
    hasFailed = false;
    openStream();
  }

  /** warnOfSilence shows a notice if the stream has been silent for long, for example because its node is down. */
  function warnOfSilence() {
    if (!stream || Date.now() - waitingSince < maxSilence) return;
    showNotice("failing", outOfDate, "The node has sent no update since " + timeOfDay(waitingSince) + ".");
  }

  /** @param {number} time */
  function timeOfDay(time) {
    return new Date(time).toLocaleTimeString("en-GB");
  }

  /**
   * showNotice puts a notice above the page, or removes it if the text is empty. An error page needs no notice.
   * @param {string} id
   * @param {string} heading
   * @param {string} text
   */
  function showNotice(id, heading, text) {
    const main = byID("main"), shown = byID(id);
    if (shown?.querySelector("p")?.textContent === text) return; // a screen reader would announce it again
    shown?.remove();
    if (!text || !main || main.querySelector("[data-error-page]")) return;
    const note = document.createElement("div");
    note.id = id;
    note.className = "note bad";
    note.setAttribute("role", "alert");
    const content = note.appendChild(document.createElement("div"));
    content.appendChild(document.createElement("b")).textContent = heading;
    content.appendChild(document.createElement("p")).textContent = text;
    main.prepend(note);
  }

  function closeStream() {
    if (stream) stream.close();
    stream = null;
    deferredParts = {};
  }

  function showStreamStatus() {
    const at = byID("live");
    if (!at || !lastEventTime) return;
    const late = streamEnded || document.querySelector("#failing, #unavailable") !== null || Date.now() - lastEventTime > 5000;
    const hasLiveParts = document.querySelector("main [data-live]") !== null;
    const text = late ? "Not live since " + timeOfDay(lastEventTime) : (hasLiveParts ? "Live, " : "") + at.dataset.node;
    const said = at.firstElementChild;
    at.classList.toggle("off", late);
    if (said && said.textContent !== text) said.textContent = text;
  }

  // ---- keyboard shortcuts ----

  const destinations = { o: "/ui/", a: "/ui/alarms", p: "/ui/operations", c: "/ui/cluster", d: "/ui/devices", f: "/ui/firmware", t: "/ui/types", m: "/ui/me" };
  const closedToLimitedUsers = ["p", "c", "f", "t"]; // users who are limited to device groups cannot open these
  let prefixTime = 0; // when "g" was pressed; the next key chooses a destination

  /** @param {number} by */
  function moveRowFocus(by) {
    const rows = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("main tbody tr a:first-of-type, main .trail a")]);
    const at = rows.indexOf(/** @type {HTMLElement} */ (document.activeElement));
    const to = rows[Math.min(rows.length - 1, Math.max(0, at + by))];
    if (to) to.focus();
  }

  /**
   * moveSearchFocus moves the focus up or down through the search results.
   * @param {HTMLElement} from
   * @param {number} by
   */
  function moveSearchFocus(from, by) {
    const all = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("#find, #hits a")]);
    const to = all[all.indexOf(from) + by];
    if (to) to.focus();
  }

  /** @param {KeyboardEvent} e */
  function handleKey(e) {
    const on = /** @type {HTMLElement} */ (e.target);
    if (on.closest(".side .find") && (e.key === "ArrowDown" || e.key === "ArrowUp")) {
      moveSearchFocus(on, e.key === "ArrowDown" ? 1 : -1);
      e.preventDefault();
      return;
    }
    if (on.matches("input, select, textarea")) {
      if (e.key === "Escape") on.blur();
      return;
    }
    if (on.closest("dialog")) return;
    if (e.ctrlKey || e.metaKey || e.altKey || !document.body.hasAttribute("data-keys")) return;
    if (prefixTime && Date.now() - prefixTime < 1500 && e.key in destinations) {
      prefixTime = 0;
      if (document.body.hasAttribute("data-limited") && closedToLimitedUsers.includes(e.key)) return;
      location.href = destinations[/** @type {keyof typeof destinations} */ (e.key)];
      return;
    }
    prefixTime = e.key === "g" ? Date.now() : 0;
    if (/^[1-9]$/.test(e.key)) {
      const tab = /** @type {HTMLElement | undefined} */ (document.querySelectorAll("main .tabs a, main [data-numbered]")[+e.key - 1]);
      if (tab) tab.click();
      return;
    }
    const button = /** @type {HTMLElement | null} */ (document.querySelector('[data-key="' + CSS.escape(e.key) + '"]'));
    if (e.key === "/") focusOn("find", e);
    else if (e.key === "f") focusOn("filter", e);
    else if (e.key === "j") moveRowFocus(1);
    else if (e.key === "k") moveRowFocus(-1);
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

  // ---- clipboard and forms ----

  /** @param {MouseEvent} e */
  function copyToClipboard(e) {
    const b = e.target instanceof Element ? e.target.closest("[data-copy]") : null;
    if (!b) return;
    navigator.clipboard.writeText(b.getAttribute("data-copy") || "");
    b.classList.add("fresh");
    setTimeout(() => b.classList.remove("fresh"), 2000);
  }

  /**
   * addPressedButton copies a pressed button that lies outside its form into a hidden field. htmx sends
   * only the buttons inside a form.
   * @param {MouseEvent} e
   */
  function addPressedButton(e) {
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
   * updateViewQuery lets a saved view have the present address, which a map may have changed.
   * Within data-own-query the server's query stays, because it is more complete.
   * @param {SubmitEvent} e
   */
  function updateViewQuery(e) {
    const field = e.target instanceof Element && !e.target.closest("[data-own-query]") && e.target.querySelector(".views .view-form [name=query]");
    if (field instanceof HTMLInputElement) field.value = location.search.slice(1);
  }

  let focusedAlarm = ""; // the selector of the element that stands for the alarms whose form is being sent

  /**
   * noteAlarmFocus remembers where the user is when a button changes one alarm, or all of them.
   * @param {SubmitEvent} e
   */
  function noteAlarmFocus({ submitter }) {
    const cell = submitter?.closest(".alarms tr")?.querySelector("td[id^=alarm-]");
    focusedAlarm = cell ? "#" + cell.id : submitter?.matches("[value=ackall], .ticked-alarms *") ? "#open, #main h1" : "";
  }

  /**
   * restoreAlarmFocus moves the focus to the status of the changed alarm, or to the heading. It avoids the buttons of other
   * alarms, which a second key press would change. If the pressed button is still there, htmx has kept the focus on it.
   */
  function restoreAlarmFocus() {
    const to = focusedAlarm && document.querySelector(focusedAlarm);
    focusedAlarm = "";
    if (!(to instanceof HTMLElement) || document.activeElement?.closest(".alarms")) return;
    to.tabIndex = -1;
    to.focus({ preventScroll: true });
  }

  function initPage() {
    const tab = /** @type {HTMLElement | null} */ (document.querySelector(".tabs > [aria-current]"));
    tab?.parentElement?.scrollTo(tab.offsetLeft - (tab.parentElement.clientWidth - tab.offsetWidth) / 2, 0); // centres the current tab on a narrow screen
    const zone = Intl.DateTimeFormat().resolvedOptions().timeZone || "";
    for (const f of document.querySelectorAll("input[data-zone]")) /** @type {HTMLInputElement} */ (f).value = zone;
    openStream();
    updateTimes();
  }

  document.addEventListener("keydown", handleKey);
  document.addEventListener("click", copyToClipboard);
  document.addEventListener("submit", updateViewQuery);
  document.addEventListener("submit", noteAlarmFocus, true);
  document.addEventListener("htmx:afterSettle", restoreAlarmFocus);
  document.addEventListener("click", addPressedButton, true);
  document.addEventListener("visibilitychange", restartStream);
  // Content that htmx swapped in may be older than the stream's last update, so restart the stream.
  document.addEventListener("htmx:afterSettle", () => { restartStream(); initPage(); });
  document.addEventListener("htmx:sendError", () => byID("unreached")?.removeAttribute("hidden"));
  // A proxy's error page has no #main, so swapping it in would leave the window empty.
  document.addEventListener("htmx:beforeSwap", (e) => {
    const answer = /** @type {CustomEvent} */ (e).detail;
    const foreign = answer.xhr.status >= 500 && !answer.serverResponse.includes('id="main"');
    if (foreign) answer.shouldSwap = false;
    byID("unreached")?.toggleAttribute("hidden", !foreign);
  });
  document.addEventListener("session:resumed", () => { streamEnded = false; restartStream(); });
  window.addEventListener("pagehide", closeStream);
  setInterval(() => { updateTimes(); warnOfSilence(); showStreamStatus(); openStream(); }, 1000);
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", initPage);
  else initPage();
})();
