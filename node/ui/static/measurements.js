// Replaces the server's SVG charts with interactive ones. The pointer marks the same time in all
// charts, dragging zooms in, and a double click zooms out. The values are embedded in the SVG, so
// live updates of the SVG bring new values.
"use strict";

(() => {
  /** @typedef {{from: number, to: number, low: number, high: number, t: number[], v: (number|null)[], lo?: (number|null)[], hi?: (number|null)[]}} Points */
  /** @type {{plot: any, figure: Element, seen: MutationObserver, size: ResizeObserver}[]} */
  let charts = [];
  let zooming = false;

  /** @param {string} name */
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

  /**
   * readPoints returns the values that the server embedded in a chart's SVG.
   * @param {Element} figure
   * @returns {Points | null}
   */
  function readPoints(figure) {
    const svg = figure.querySelector("svg[data-points]");
    const points = svg ? JSON.parse(svg.getAttribute("data-points") || "null") : null;
    if (!points || !points.t.length) return null;
    const least = (points.to - points.from) / 250;
    if (points.t[points.t.length - 1] - points.t[0] < least) { // too close together to see, so draw a short line
      points.t.unshift(points.t[0] - least);
      for (const list of [points.v, points.lo, points.hi]) if (list) list.unshift(list[0]);
    }
    return points;
  }

  /**
   * columns returns the data for uPlot. The line comes last, so that it is drawn over its band.
   * @param {Points} p
   */
  const columns = (p) => [p.t, p.lo || p.t.map(() => null), p.hi || p.t.map(() => null), p.v];

  /**
   * isolatedPoints returns the indexes of values between two gaps, which no line would show.
   * @param {any} u
   * @param {number} series
   */
  function isolatedPoints(u, series) {
    const v = u.data[series];
    return v.map((/** @type {number | null} */ _, /** @type {number} */ i) => i).filter((/** @type {number} */ i) => v[i] != null && v[i - 1] == null && v[i + 1] == null);
  }

  /**
   * showCursorValue shows the value under the pointer. The first chart also shows its time.
   * @param {any} u
   * @param {Element} figure
   * @param {boolean} first
   * @param {string} unit
   */
  function showCursorValue(u, figure, first, unit) {
    const at = /** @type {HTMLElement | null} */ (figure.querySelector(".at"));
    if (!at) return;
    const i = u.cursor.idx;
    const value = i == null || u.cursor.left < 0 ? null : u.data[3][i];
    at.hidden = value == null;
    if (value == null) return;
    const low = u.data[1][i], high = u.data[2][i];
    const text = low != null && low !== high ? formatNumber(low) + " to " + formatNumber(high) : formatNumber(value);
    at.textContent = (first ? formatTime(u.data[0][i]) + ", " : "") + text + (unit ? " " + unit : "");
    const left = u.over.offsetLeft + u.cursor.left;
    const flip = left > u.width * .75;
    at.style.left = flip ? "auto" : "calc(2.9rem + " + (left + 5) + "px)";
    at.style.right = flip ? u.width - left + 5 + "px" : "auto";
  }

  /** @param {number} v */
  const formatNumber = (v) => new Intl.NumberFormat("en-GB", { maximumSignificantDigits: 7, useGrouping: false }).format(v).replace("-", "−");

  /** @param {number} seconds */
  function formatTime(seconds) {
    const list = document.getElementById("charts");
    const zone = (list && list.dataset.zone) || undefined;
    return new Intl.DateTimeFormat("en-GB", { timeZone: zone, weekday: "short", day: "numeric", month: "short", hour: "2-digit", minute: "2-digit", second: "2-digit" }).format(seconds * 1000);
  }

  /**
   * zoomToSelection reloads the page with the selected range of time.
   * @param {any} u
   */
  function zoomToSelection(u) {
    const form = /** @type {HTMLFormElement | null} */ (document.getElementById("zoom"));
    if (!form || zooming || u.select.width < 4) return;
    zooming = true; // every chart fires this hook, but one request is enough
    const set = (/** @type {string} */ name, /** @type {number} */ x) => {
      const field = form.elements.namedItem(name);
      if (field instanceof HTMLInputElement) field.value = new Date(u.posToVal(x, "x") * 1000).toISOString();
    };
    set("from", u.select.left);
    set("to", u.select.left + u.select.width);
    form.requestSubmit();
  }

  function resetZoom() {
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
   * drawChart puts an interactive chart over the server's SVG.
   * @param {Element} figure
   * @param {boolean} first
   */
  function drawChart(figure, first) {
    const at = /** @type {HTMLElement | null} */ (figure.querySelector(".plot"));
    let points = readPoints(figure);
    if (!at || !points) return;
    const unit = figure.getAttribute("data-unit") || "";
    const hidden = { show: false };
    const plot = new /** @type {any} */ (window).uPlot({
      width: at.clientWidth, height: at.clientHeight, padding: [2, 0, 2, 0], legend: hidden, axes: [hidden, hidden],
      scales: { x: { range: () => [points && points.from, points && points.to] }, y: { range: () => [points && points.low, points && points.high] } },
      series: [{}, { stroke: "transparent", points: hidden }, { stroke: "transparent", points: hidden },
        { stroke: () => colour("--ink"), width: 1.5, points: { show: true, filter: isolatedPoints, size: 4, fill: () => colour("--ink") } }],
      bands: [{ series: [2, 1], fill: () => colour("--line2") }],
      cursor: { y: false, sync: { key: "time" }, drag: { x: true, y: false, setScale: false }, points: { size: 6, fill: () => colour("--ink"), show: (/** @type {any} */ u, /** @type {number} */ i) => i === 3 && createCursorDot() } },
      hooks: { setCursor: [(/** @type {any} */ u) => showCursorValue(u, figure, first, unit)], setSelect: [zoomToSelection] },
    }, columns(points), at);
    plot.over.addEventListener("dblclick", resetZoom);
    figure.classList.add("plotted");
    const drawn = figure.querySelector(".drawn");
    const seen = new MutationObserver(() => {
      const fresh = readPoints(figure);
      if (!fresh) return;
      points = fresh;
      plot.setData(columns(fresh));
    });
    if (drawn) seen.observe(drawn, { childList: true });
    const size = new ResizeObserver(() => plot.setSize({ width: at.clientWidth, height: at.clientHeight }));
    size.observe(at);
    charts.push({ plot, figure, seen, size });
  }

  /** createCursorDot returns the mark on the line under the pointer. */
  function createCursorDot() {
    const at = document.createElement("div");
    at.className = "dot";
    return at;
  }

  /** reloadOnNewSeries reloads the page when the device reports a new series. */
  function reloadOnNewSeries() {
    const known = document.getElementById("known");
    if (!known || known.dataset.watched) return;
    known.dataset.watched = "yes";
    const was = known.textContent;
    new MutationObserver(() => {
      const htmx = /** @type {any} */ (window).htmx;
      if (known.textContent !== was && htmx) htmx.ajax("GET", location.href, { target: "#main", select: "#main", swap: "outerHTML show:none" });
    }).observe(known, { childList: true, characterData: true, subtree: true });
  }

  function initCharts() {
    zooming = false;
    charts = charts.filter((c) => {
      if (c.figure.isConnected) return true;
      c.seen.disconnect();
      c.size.disconnect();
      c.plot.destroy();
      return false;
    });
    document.querySelectorAll("#charts figure:not(.plotted)").forEach((figure) => drawChart(figure, figure === document.querySelector("#charts figure")));
    reloadOnNewSeries();
  }

  document.addEventListener("htmx:afterSettle", initCharts);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => charts.forEach((c) => c.plot.redraw()));
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", initCharts);
  else initCharts();
})();
