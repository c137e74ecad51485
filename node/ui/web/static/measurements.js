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
   * lineStyle returns the style of a line of the server's SVG, so that style.css decides on colours
   * and dashes.
   * @param {Element} figure
   * @param {number} i
   */
  const lineStyle = (figure, i) => getComputedStyle(figure.querySelectorAll(".drawn .line")[i] || figure);

  /**
   * hasBars reports whether a chart shows daily sums. The server's bars stay visible, and the
   * interactive chart adds only the pointer and zooming.
   * @param {Element} figure
   */
  const hasBars = (figure) => figure.querySelector(".drawn .day-sum") !== null;

  /** @param {CSSStyleDeclaration} style */
  const dashesOf = (style) => (style.strokeDasharray.match(/[\d.]+/g) || []).map((n) => +n * devicePixelRatio);

  /**
   * readLines returns the values that the server embedded in a chart's SVG, for each of its lines.
   * @param {Element} figure
   * @returns {Points[]}
   */
  function readLines(figure) {
    const svg = figure.querySelector("svg[data-points]");
    /** @type {Points[]} */
    const lines = svg ? JSON.parse(svg.getAttribute("data-points") || "[]") : [];
    for (const points of lines) {
      const least = (points.to - points.from) / 250;
      if (points.t.length > 1 && points.t[points.t.length - 1] - points.t[0] < least) { // too close together to see, so draw a short line
        points.t.unshift(points.t[0] - least);
        for (const list of [points.v, points.lo, points.hi]) if (list) list.unshift(list[0]);
      }
    }
    return lines;
  }

  /**
   * columns returns the data for uPlot: the times of all lines, and then lowest, highest and value
   * of each. A value is null in a gap, and undefined at a time that only another line has.
   * @param {Points[]} lines
   */
  const columns = (lines) => /** @type {any} */ (window).uPlot.join(lines.map((p) => [p.t, p.lo || p.t.map(() => null), p.hi || p.t.map(() => null), p.v]));

  /**
   * isolatedPoints returns the indexes of values between two gaps, which no line would show.
   * @param {any} u
   * @param {number} series
   */
  function isolatedPoints(u, series) {
    /** @type {(number | null | undefined)[]} */
    const v = u.data[series];
    const own = [...v.keys()].filter((i) => v[i] !== undefined);
    return own.filter((i, k) => v[i] != null && v[own[k - 1]] == null && v[own[k + 1]] == null);
  }

  /**
   * ownIndex returns the index of a line's last time up to the pointer's.
   * @param {any} u
   * @param {number} series
   * @param {number} i
   */
  function ownIndex(u, series, i) {
    while (series > 0 && i > 0 && u.data[series][i] === undefined) i--;
    return i;
  }

  /**
   * showCursorValue shows the time under the pointer, and the value of each line.
   * @param {any} u
   * @param {Element} figure
   * @param {string} unit
   */
  function showCursorValue(u, figure, unit) {
    const at = /** @type {HTMLElement | null} */ (figure.querySelector(".at"));
    if (!at) return;
    const names = figure.parentElement ? figure.parentElement.querySelectorAll(".legend .name") : [];
    const texts = [];
    for (let series = 3; series < u.data.length && u.cursor.idx != null && u.cursor.left >= 0; series += 3) {
      const i = ownIndex(u, series, u.cursor.idx), name = names[series / 3 - 1];
      const low = u.data[series - 2][i], high = u.data[series - 1][i], value = u.data[series][i];
      if (value == null) continue;
      const withUnit = (/** @type {number} */ v) => formatNumber(v) + (unit ? " " + unit : "");
      let text = withUnit(value);
      if (low != null && low !== high) { // only a chart of many devices knows the mean of a band
        text = figure.closest(".fleet") ? text + ",\nlowest " + withUnit(low) + ", highest " + withUnit(high) : formatNumber(low) + " to " + withUnit(high);
      }
      texts.push((name ? name.textContent + ": " : "") + text);
    }
    at.hidden = !texts.length;
    if (at.hidden) return;
    at.textContent = formatTime(u.data[0][u.cursor.idx], hasBars(figure)) + ",\n" + texts.join(",\n");
    at.style.left = "calc(2.9rem + " + Math.max(0, Math.min(u.over.offsetLeft + u.cursor.left + 5, u.width - at.offsetWidth)) + "px)";
  }

  /** @param {number} v */
  const formatNumber = (v) => new Intl.NumberFormat("en-GB", { maximumSignificantDigits: 7, useGrouping: Math.abs(v) >= 1e4 }).format(v).replace(/,/g, "\u202f").replace("-", "−");

  /**
   * @param {number} seconds
   * @param {boolean} dateOnly
   */
  function formatTime(seconds, dateOnly) {
    const list = document.getElementById("charts");
    const zone = (list && list.dataset.zone) || undefined;
    const digits = dateOnly ? undefined : "2-digit";
    return new Intl.DateTimeFormat("en-GB", { timeZone: zone, weekday: "short", day: "numeric", month: "short", hour: digits, minute: digits, second: digits }).format(seconds * 1000);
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
   */
  function drawChart(figure) {
    const at = /** @type {HTMLElement | null} */ (figure.querySelector(".plot"));
    let lines = readLines(figure);
    if (!at || !lines.some((points) => points.t.length) || !isFinite(lines[0].high - lines[0].low)) return;
    const unit = figure.getAttribute("data-unit") || "";
    const hidden = { show: false };
    const plot = new /** @type {any} */ (window).uPlot({
      width: at.clientWidth, height: at.clientHeight, padding: [2, 0, 2, 0], legend: hidden, axes: [hidden, hidden],
      scales: { x: { range: () => [lines[0].from, lines[0].to] }, y: { range: () => [lines[0].low, lines[0].high] } },
      series: [{}, ...lines.flatMap((_, i) => [{ stroke: "transparent", points: hidden }, { stroke: "transparent", points: hidden },
        hasBars(figure) ? { stroke: "transparent", points: hidden } : { stroke: () => lineStyle(figure, i).stroke, width: 1.5, cap: "round", dash: dashesOf(lineStyle(figure, i)), points: { show: true, filter: isolatedPoints, size: 5, fill: () => colour(i ? "--surface" : "--ink") } }])],
      bands: lines.map((_, i) => ({ series: [3 * i + 2, 3 * i + 1], fill: () => colour("--line2") + "99" })),
      cursor: { y: false, sync: { key: "time" }, dataIdx: ownIndex, drag: { x: true, y: false, setScale: false }, points: { size: 6, fill: () => colour("--ink"), show: (/** @type {any} */ u, /** @type {number} */ i) => i % 3 === 0 && createCursorDot() } },
      hooks: { setCursor: [(/** @type {any} */ u) => showCursorValue(u, figure, unit)], setSelect: [zoomToSelection] },
    }, columns(lines), at);
    plot.over.addEventListener("dblclick", resetZoom);
    figure.classList.add("plotted");
    const drawn = figure.querySelector(".drawn");
    const seen = new MutationObserver(() => {
      const fresh = readLines(figure);
      if (fresh.length !== lines.length) return; // the page is about to load again
      lines = fresh;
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

  function initCharts() {
    zooming = false;
    charts = charts.filter((c) => {
      if (c.figure.isConnected) return true;
      c.seen.disconnect();
      c.size.disconnect();
      c.plot.destroy();
      return false;
    });
    document.querySelectorAll("#charts figure:not(.plotted)").forEach(drawChart);
  }

  document.addEventListener("htmx:afterSettle", initCharts);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => charts.forEach((c) => c.plot.redraw()));
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", initCharts);
  else initCharts();
})();
