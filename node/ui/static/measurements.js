// Charts that answer to the pointer, in place of those that the server drew: it pins one time
// in all rows, dragging shows a part of the time, a double click the whole again. Values come
// with the drawings of the server, so that new ones come with its live parts.
"use strict";

(() => {
  /** @typedef {{from: number, to: number, low: number, high: number, t: number[], v: (number|null)[], lo?: (number|null)[], hi?: (number|null)[]}} Points */
  /** @type {{plot: any, figure: Element, seen: MutationObserver, size: ResizeObserver}[]} */
  let charts = [];
  let zooming = false;

  /** @param {string} name */
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

  /**
   * read takes the values that a drawing has.
   * @param {Element} figure
   * @returns {Points | null}
   */
  function read(figure) {
    const svg = figure.querySelector("svg[data-points]");
    const points = svg ? JSON.parse(svg.getAttribute("data-points") || "null") : null;
    if (!points || !points.t.length) return null;
    const least = (points.to - points.from) / 250;
    if (points.t[points.t.length - 1] - points.t[0] < least) { // too close together to be seen: a short line
      points.t.unshift(points.t[0] - least);
      for (const list of [points.v, points.lo, points.hi]) if (list) list.unshift(list[0]);
    }
    return points;
  }

  /**
   * columns are what uPlot draws, the line last: it stands before its band.
   * @param {Points} p
   */
  const columns = (p) => [p.t, p.lo || p.t.map(() => null), p.hi || p.t.map(() => null), p.v];

  /**
   * alone finds the values between two gaps, which no line shows.
   * @param {any} u
   * @param {number} series
   */
  function alone(u, series) {
    const v = u.data[series];
    return v.map((/** @type {number | null} */ _, /** @type {number} */ i) => i).filter((/** @type {number} */ i) => v[i] != null && v[i - 1] == null && v[i + 1] == null);
  }

  /**
   * pin writes the value below the pointer, in the first row with its time.
   * @param {any} u
   * @param {Element} figure
   * @param {boolean} first
   * @param {string} unit
   */
  function pin(u, figure, first, unit) {
    const at = /** @type {HTMLElement | null} */ (figure.querySelector(".at"));
    if (!at) return;
    const i = u.cursor.idx;
    const value = i == null || u.cursor.left < 0 ? null : u.data[3][i];
    at.hidden = value == null;
    if (value == null) return;
    const low = u.data[1][i], high = u.data[2][i];
    const text = low != null && low !== high ? number(low) + " to " + number(high) : number(value);
    at.textContent = (first ? time(u.data[0][i]) + ", " : "") + text + (unit ? " " + unit : "");
    const left = u.over.offsetLeft + u.cursor.left;
    const flip = left > u.width * .75;
    at.style.left = flip ? "auto" : "calc(2.9rem + " + (left + 5) + "px)";
    at.style.right = flip ? u.width - left + 5 + "px" : "auto";
  }

  /** @param {number} v */
  const number = (v) => new Intl.NumberFormat("en-GB", { maximumSignificantDigits: 7, useGrouping: false }).format(v).replace("-", "−");

  /** @param {number} seconds */
  function time(seconds) {
    const list = document.getElementById("charts");
    const zone = (list && list.dataset.zone) || undefined;
    return new Intl.DateTimeFormat("en-GB", { timeZone: zone, weekday: "short", day: "numeric", month: "short", hour: "2-digit", minute: "2-digit", second: "2-digit" }).format(seconds * 1000);
  }

  /**
   * zoom asks for the page with a part of the time.
   * @param {any} u
   */
  function zoom(u) {
    const form = /** @type {HTMLFormElement | null} */ (document.getElementById("zoom"));
    if (!form || zooming || u.select.width < 4) return;
    zooming = true; // every row tells of it
    const set = (/** @type {string} */ name, /** @type {number} */ x) => {
      const field = form.elements.namedItem(name);
      if (field instanceof HTMLInputElement) field.value = new Date(u.posToVal(x, "x") * 1000).toISOString();
    };
    set("from", u.select.left);
    set("to", u.select.left + u.select.width);
    form.requestSubmit();
  }

  function whole() {
    const list = document.getElementById("charts");
    const form = /** @type {HTMLFormElement | null} */ (document.getElementById("zoom"));
    if (!form || !list || !("zoomed" in list.dataset)) return;
    for (const name of ["from", "to"]) {
      const field = form.elements.namedItem(name);
      if (field instanceof HTMLInputElement) field.disabled = true;
    }
    form.requestSubmit();
  }

  /**
   * draw puts a chart over the drawing of the server.
   * @param {Element} figure
   * @param {boolean} first
   */
  function draw(figure, first) {
    const at = /** @type {HTMLElement | null} */ (figure.querySelector(".plot"));
    let points = read(figure);
    if (!at || !points) return;
    const unit = figure.getAttribute("data-unit") || "";
    const hidden = { show: false };
    const plot = new /** @type {any} */ (window).uPlot({
      width: at.clientWidth, height: at.clientHeight, padding: [2, 0, 2, 0], legend: hidden, axes: [hidden, hidden],
      scales: { x: { range: () => [points && points.from, points && points.to] }, y: { range: () => [points && points.low, points && points.high] } },
      series: [{}, { stroke: "transparent", points: hidden }, { stroke: "transparent", points: hidden },
        { stroke: () => colour("--ink"), width: 1.5, points: { show: true, filter: alone, size: 4, fill: () => colour("--ink") } }],
      bands: [{ series: [2, 1], fill: () => colour("--line2") }],
      cursor: { y: false, sync: { key: "time" }, drag: { x: true, y: false, setScale: false }, points: { size: 6, fill: () => colour("--ink"), show: (/** @type {any} */ u, /** @type {number} */ i) => i === 3 && dot() } },
      hooks: { setCursor: [(/** @type {any} */ u) => pin(u, figure, first, unit)], setSelect: [zoom] },
    }, columns(points), at);
    plot.over.addEventListener("dblclick", whole);
    figure.classList.add("plotted");
    const drawn = figure.querySelector(".drawn");
    const seen = new MutationObserver(() => {
      const fresh = read(figure);
      if (!fresh) return;
      points = fresh;
      plot.setData(columns(fresh));
    });
    if (drawn) seen.observe(drawn, { childList: true });
    const size = new ResizeObserver(() => plot.setSize({ width: at.clientWidth, height: at.clientHeight }));
    size.observe(at);
    charts.push({ plot, figure, seen, size });
  }

  /** dot is the mark on the line at the pinned time. */
  function dot() {
    const at = document.createElement("div");
    at.className = "dot";
    return at;
  }

  /** again loads the page where the device has a series that it had not. */
  function again() {
    const known = document.getElementById("known");
    if (!known || known.dataset.watched) return;
    known.dataset.watched = "yes";
    const was = known.textContent;
    new MutationObserver(() => {
      const htmx = /** @type {any} */ (window).htmx;
      if (known.textContent !== was && htmx) htmx.ajax("GET", location.href, { target: "#main", select: "#main", swap: "outerHTML show:none" });
    }).observe(known, { childList: true, characterData: true, subtree: true });
  }

  function begin() {
    zooming = false;
    charts = charts.filter((c) => {
      if (c.figure.isConnected) return true;
      c.seen.disconnect();
      c.size.disconnect();
      c.plot.destroy();
      return false;
    });
    document.querySelectorAll("#charts figure:not(.plotted)").forEach((figure) => draw(figure, figure === document.querySelector("#charts figure")));
    again();
  }

  document.addEventListener("htmx:afterSettle", begin);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => charts.forEach((c) => c.plot.redraw()));
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", begin);
  else begin();
})();
