// What all maps have in common: Leaflet with the outlines of countries, and markers. The server
// writes what a map shows as tables, which fleetmap.js and devicemap.js read. So live updates of
// the tables move the markers.
"use strict";

/** @typedef {[number, number]} Position latitude and longitude */

const baseMap = (() => {
  const L = /** @type {any} */ (window).L;
  const maxZoom = 19;
  const lastOutlineZoom = 9; // closer than this, the outlines would put coastal devices into the sea
  const lastZoomWithoutInset = 7;
  const firstZoom = 16; // the closest view that a map chooses by itself
  const animate = !matchMedia("(prefers-reduced-motion: reduce)").matches;

  /** @param {string} id */
  const byID = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

  /**
   * element makes an element. Strings among the children stay text.
   * @param {string} tag
   * @param {string} className
   * @param {(Node | string)[]} children
   */
  function element(tag, className, ...children) {
    const e = document.createElement(tag);
    e.className = className;
    e.append(...children);
    return e;
  }

  /** @param {string | null | undefined} text */
  const parseNumbers = (text) => (text || "").split(",").map(Number);

  /**
   * nearLongitude returns the position in the copy of the world that is nearest to a longitude.
   * @param {number[]} position
   * @param {number} near
   * @returns {Position}
   */
  const nearLongitude = ([lat, lng], near) => [lat, lng + 360 * Math.round((near - lng) / 360)];

  /**
   * decodeLine reads a line of outlines.json, which node/test/browser/outlines.mjs describes.
   * @param {string} text
   */
  function decodeLine(text) {
    const points = [];
    let i = 0, lat = 0, lng = 0;
    const readStep = () => {
      let bits = 0;
      for (let shift = 0, more = true; more; shift += 5) {
        const c = text.charCodeAt(i++) - 63;
        bits |= (c & 31) << shift;
        more = c >= 32;
      }
      return bits & 1 ? ~(bits >> 1) : bits >> 1;
    };
    while (i < text.length) points.push([(lat += readStep()) / 100, (lng += readStep()) / 100]);
    return points;
  }

  /**
   * outlineLayer returns the land and the borders, with a copy of the world on either side.
   * @param {{land: string[], borders: string[]}} outlines
   */
  function outlineLayer(outlines) {
    const renderer = L.svg({ pane: "outlines", padding: 0.5 });
    /** @param {string[]} lines */
    const copies = (lines) => lines.map(decodeLine).flatMap((line) => [-360, 0, 360].map((shift) => line.map(([lat, lng]) => [lat, lng + shift])));
    return L.layerGroup([
      L.polygon(copies(outlines.land), { renderer, className: "land", interactive: false, smoothFactor: 0.6 }),
      L.polyline(copies(outlines.borders), { renderer, className: "borders", interactive: false }),
    ]);
  }

  /**
   * createMap makes a map with the background. Close up it has a grid in place of the outlines, and
   * without tiles a small map in its corner shows where the view is.
   * @param {HTMLElement} canvas
   */
  function createMap(canvas) {
    const container = /** @type {HTMLElement} */ (canvas.firstElementChild);
    container.replaceChildren(); // the browser's history may have restored an old map
    const map = L.map(container, {
      maxZoom, minZoom: container.clientWidth > 600 && container.clientHeight > 600 ? 1 : 0, // both poles must fit
      attributionControl: false, worldCopyJump: true,
      zoomAnimation: animate, fadeAnimation: false, inertia: animate,
      zoomSnap: canvas.dataset.tiles ? 1 : 0.25, // tiles would blur between their zooms
    });
    map.createPane("outlines").style.zIndex = 150; // below the tiles, so it shows where they fail
    L.control.scale({ position: "topright", imperial: false, maxWidth: 140 }).addTo(map); // the bottom may be out of sight
    const grid = L.gridLayer({ pane: "outlines", minZoom: lastOutlineZoom + 1, tileSize: 128 });
    grid.createTile = () => element("div", "square");
    grid.addTo(map);
    // Tile servers want to know which site asks. They get its origin, but never the address of the page.
    if (canvas.dataset.tiles) L.tileLayer(canvas.dataset.tiles, { maxZoom, referrerPolicy: "origin" }).addTo(map);
    fetch(canvas.dataset.outlines || "").then((answer) => answer.json()).then((outlines) => {
      if (!canvas.isConnected) return;
      const layer = outlineLayer(outlines);
      const showInset = canvas.dataset.tiles ? () => {} : createInset(map, outlines);
      const update = () => {
        const close = Math.round(map.getZoom()) > lastOutlineZoom;
        container.classList.toggle("close", close);
        if (close) layer.remove();
        else layer.addTo(map);
        showInset(map.getZoom() > lastZoomWithoutInset);
      };
      map.on("moveend", update).whenReady(update);
    }, () => {}); // the devices can be shown without outlines
    const size = new ResizeObserver(() => map.invalidateSize({ debounceMoveend: true }));
    size.observe(canvas);
    map.on("unload", () => size.disconnect());
    return map;
  }

  /**
   * createInset returns a function that shows or hides a small map around the centre of a map.
   * @param {any} map
   * @param {{land: string[], borders: string[]}} outlines
   */
  function createInset(map, outlines) {
    const box = element("div", "inset");
    box.inert = true;
    const control = Object.assign(L.control({ position: "bottomright" }), { onAdd: () => box }).addTo(map);
    const inset = L.map(box, { attributionControl: false, zoomControl: false, keyboard: false, trackResize: false });
    inset.createPane("outlines").style.zIndex = 150;
    map.on("unload", () => inset.remove());
    /** @type {any} */
    let dot = null;
    return (/** @type {boolean} */ show) => {
      control.getContainer().hidden = !show;
      if (!show) return;
      inset.invalidateSize().setView(map.getCenter(), 3, { animate: false });
      if (!dot) {
        outlineLayer(outlines).addTo(inset);
        dot = L.marker(map.getCenter(), { icon: L.divIcon({ className: "inset-dot", iconSize: [10, 10] }), keyboard: false }).addTo(inset);
      }
      dot.setLatLng(map.getCenter());
    };
  }

  /**
   * fitView shows all of some bounds, and leaves the room of the small map free.
   * @param {any} map
   * @param {HTMLElement} canvas
   * @param {any} bounds
   */
  function fitView(map, canvas, bounds) {
    const hasInset = !canvas.dataset.tiles && map.getBoundsZoom(bounds) > lastZoomWithoutInset;
    const insetHeight = matchMedia("(max-width: 57rem)").matches ? 82 : 122; // with its margin; see map.css
    map.fitBounds(bounds, { maxZoom: firstZoom, paddingTopLeft: [36, hasInset ? 48 : 28], paddingBottomRight: [36, hasInset ? insetHeight + 18 : 28], animate: false });
  }

  /**
   * stateGlyph returns the glyph that an element names in data-glyph, as "icon colour".
   * @param {HTMLElement} canvas
   * @param {Element} of
   */
  function stateGlyph(canvas, of) {
    const [icon, colour] = (of.getAttribute("data-glyph") || "").split(" ");
    const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
    svg.setAttribute("class", "i " + colour);
    svg.setAttribute("aria-hidden", "true");
    svg.appendChild(document.createElementNS(svg.namespaceURI, "use")).setAttribute("href", canvas.dataset.icons + "#" + icon);
    return svg;
  }

  /**
   * @param {Position} at
   * @param {HTMLElement} pin
   */
  const pinMarker = (at, pin) => L.marker(at, { icon: L.divIcon({ html: pin, className: "", iconSize: [0, 0] }), keyboard: false, riseOnHover: true });

  /**
   * watchParts calls back whenever one of the live parts changes.
   * @param {string[]} ids
   * @param {() => void} changed
   */
  function watchParts(ids, changed) {
    const observer = new MutationObserver(changed);
    for (const id of ids) observer.observe(byID(id), { childList: true });
  }

  /**
   * start makes the page's map and has show fill it, now and whenever htmx has replaced the page.
   * @param {(map: any, canvas: HTMLElement) => void} show
   */
  function start(show) {
    /** @type {{canvas: HTMLElement, map: any} | null} */
    let current = null;
    const init = () => {
      if (current?.canvas.isConnected) return;
      current?.map.remove().off(); // a move may still be pending
      const canvas = /** @type {HTMLElement | null} */ (document.querySelector(".map-canvas"));
      current = canvas && { canvas, map: createMap(canvas) };
      if (current) show(current.map, current.canvas);
    };
    document.addEventListener("htmx:afterSettle", init);
    document.addEventListener("htmx:historyRestore", init);
    init();
  }

  return { L, maxZoom, fitView, animate, byID, element, parseNumbers, nearLongitude, stateGlyph, pinMarker, watchParts, start };
})();
