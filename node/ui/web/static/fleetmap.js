// The map of all devices. It keeps its view in the address of the page.
"use strict";

(() => {
  const { L, maxZoom, fitView, animate, byID, element, parseNumbers, nearLongitude, stateGlyph, pinMarker, watchParts, start } = baseMap;
  const edgeLatitude = 85; // the projection ends here, and draws the poles on its edge
  const maxLabelled = 25; // among more markers, names would hide the map

  /**
   * parseBox reads "west,south,east,north". A box across the antimeridian goes on beyond 180°.
   * @param {string} text
   * @param {number} near the longitude to which the box is to be nearest
   */
  function parseBox(text, near) {
    const [west, south, east, north] = parseNumbers(text);
    const width = east - west + (west > east ? 360 : 0);
    const [, middle] = nearLongitude([0, west + width / 2], near);
    return L.latLngBounds([south, middle - width / 2], [north, middle + width / 2]);
  }

  /**
   * formatView returns the box that a map shows, as parseBox reads it.
   * @param {any} map
   */
  function formatView(map) {
    const b = map.getBounds(), whole = b.getEast() - b.getWest() >= 359.9;
    const wrap = (/** @type {number} */ lng) => nearLongitude([0, lng], 0)[1];
    const edges = [whole ? -180 : wrap(b.getWest()), b.getSouth() < -edgeLatitude ? -90 : b.getSouth(), whole ? 180 : wrap(b.getEast()), b.getNorth() > edgeLatitude ? 90 : b.getNorth()];
    return edges.map((edge) => +edge.toFixed(2 + Math.ceil(map.getZoom() / 4))).join(",");
  }

  /**
   * fetchView returns the page at an address, or null if that has failed. The page then says so.
   * @param {string} address
   * @param {AbortSignal} [signal]
   */
  async function fetchView(address, signal) {
    /** @type {Document | null} */
    let page = null;
    try {
      const answer = await fetch(address, { signal, headers: { "X-Map-Moved": "yes" } });
      if (answer.redirected) location.reload(); // the session has ended
      if (answer.ok) page = new DOMParser().parseFromString(await answer.text(), "text/html");
    } catch { /* reported below */ }
    if (signal?.aborted) return null;
    if (page && !page.getElementById("map-clusters")) page = null;
    byID("map-failed").hidden = !!page;
    return page;
  }

  /**
   * labelMarkers writes the names of single devices beside their markers, if there are few. A name
   * takes the first side on which it covers nothing, and is left out if there is none.
   * @param {HTMLElement} canvas
   */
  function labelMarkers(canvas) {
    for (const label of canvas.querySelectorAll(".map-label")) label.remove();
    const pins = canvas.querySelectorAll(".map-pin");
    if (pins.length > maxLabelled) return;
    const frame = canvas.getBoundingClientRect();
    const taken = [...pins, ...canvas.querySelectorAll(".leaflet-control")].map((e) => e.getBoundingClientRect());
    const isFree = (/** @type {DOMRect} */ r) => r.left >= frame.left && r.right <= frame.right && r.top >= frame.top && r.bottom <= frame.bottom &&
      !taken.some((t) => r.left < t.right && t.left < r.right && r.top < t.bottom && t.top < r.bottom);
    for (const pin of canvas.querySelectorAll(".map-pin[data-name]")) {
      const label = element("span", "map-label", pin.getAttribute("data-name") || "");
      label.ariaHidden = "true"; // the marker has the name
      pin.after(label);
      const fits = ["right", "left", "below", "above"].some((side) => {
        label.dataset.side = side;
        return isFree(label.getBoundingClientRect());
      });
      if (fits) taken.push(label.getBoundingClientRect());
      else label.remove();
    }
  }

  /**
   * showFleet draws the clusters, and loads others when the user moves the map.
   * @param {any} map
   * @param {HTMLElement} canvas
   */
  function showFleet(map, canvas) {
    /** @type {Map<string, any>} */
    let markers = new Map();
    let loading = new AbortController();
    let wanted = ""; // the address of the view that the map shows
    let fitted = false; // the view is the user's, or it has been fitted to the devices
    let byUser = false; // the next move goes into the browser's address
    const table = () => /** @type {HTMLElement} */ (byID("map-clusters").firstElementChild);

    /** @param {() => void} move a move that is not the user's */
    function moveQuietly(move) {
      byUser = false;
      move();
      byUser = true;
    }

    function fitDevices() {
      const bounds = table().dataset.bounds;
      if (fitted || !bounds) return false;
      fitted = true;
      moveQuietly(() => fitView(map, canvas, parseBox(bounds, 0)));
      return true;
    }

    async function loadView() {
      const query = new URLSearchParams(location.search);
      query.set("bbox", formatView(map));
      query.delete("zoom");
      if (byUser) {
        fitted = true;
        query.delete("after");
        history.replaceState(history.state, "", "?" + query.toString().replaceAll("%2C", ","));
      }
      if (!fitted) query.delete("bbox"); // the first device may appear anywhere
      query.set("zoom", String(Math.floor(map.getZoom() + 0.25))); // markers keep their distance
      wanted = location.pathname + "?" + query;
      byID("main").dataset.address = wanted; // page.js keeps this view live
      loading.abort();
      loading = new AbortController();
      const page = await fetchView(wanted, loading.signal);
      if (!page) return;
      for (const id of ["map-sum", "map-notes", "map-devices", "map-clusters"]) {
        const part = byID(id);
        part.replaceChildren(...(page.getElementById(id)?.childNodes || []));
        delete part.dataset.html; // page.js remembers there what it has put in
        delete part.dataset.live;
      }
    }

    /** drawMarkers keeps the markers that have not changed, so that they keep the focus. */
    function drawMarkers() {
      if (fitDevices() || table().dataset.view !== wanted) return;
      const old = markers;
      markers = new Map();
      for (const row of table().querySelectorAll("tbody tr")) {
        const at = nearLongitude(parseNumbers(row.lastElementChild?.textContent), map.getCenter().lng);
        const key = at + row.outerHTML;
        markers.set(key, old.get(key) || createMarker(row, at).addTo(map));
        old.delete(key);
      }
      for (const marker of old.values()) {
        if (marker.getElement().contains(document.activeElement)) map.getContainer().focus({ preventScroll: true });
        marker.remove();
      }
      labelMarkers(canvas);
    }

    /**
     * @param {Element} row of the table of clusters
     * @param {Position} at
     */
    function createMarker(row, at) {
      const link = /** @type {HTMLAnchorElement} */ (row.querySelector("a"));
      const states = [...row.querySelectorAll("[data-glyph]:not([data-alarm])")];
      const worst = row.querySelector("[data-alarm]"); // the most severe comes first
      const bbox = row.getAttribute("data-bbox"), count = link.text.split(" ")[0];
      const shown = worst ? [worst] : states.slice(0, 4); // an alarm replaces the states, so that the marker does not look calm
      const glyphs = element("span", "", ...shown.map((s) => stateGlyph(canvas, s)));
      const pin = !bbox ? element("button", "map-pin", glyphs)
        : worst || shown.length > 1 ? element("button", "map-pin many", count, glyphs) : element("button", "map-pin many uniform", glyphs, count);
      const state = bbox ? row.children[1].textContent : states[0].textContent?.replace(/^1 /, "");
      const alarms = !worst ? "" : bbox ? "With alarms: " + row.children[2].textContent : worst.getAttribute("data-alarm") + " alarm";
      if (worst) pin.dataset.alarm = worst.getAttribute("data-alarm") || "";
      pin.title = pin.ariaLabel = link.text + ": " + state + (alarms && ". " + alarms);
      if (!bbox) pin.dataset.name = link.text;
      return pinMarker(at, pin).on("click", () => {
        if (bbox) return openCluster(parseBox(bbox, at[1]), link.href, at, pin);
        const name = Object.assign(element("a", "name", link.text), { href: link.href });
        const listed = document.querySelector(`#map-devices a.name[href="${CSS.escape(link.getAttribute("href") || "")}"] + .alarm-mark`); // it has the alarm's text
        const alarm = worst ? [element("p", "", listed?.cloneNode(true) || element("span", "st", stateGlyph(canvas, worst), alarms))] : [];
        openPopup(at, pin, name, ...alarm, element("p", "", element("span", "st", stateGlyph(canvas, states[0]), state || "")), element("p", "code soft", row.lastElementChild?.textContent || ""));
      });
    }

    /**
     * openCluster zooms in on a cluster. If no zoom would separate its devices, it lists them.
     * @param {any} bounds
     * @param {string} address of the map of only these devices
     * @param {Position} at
     * @param {HTMLElement} pin
     */
    async function openCluster(bounds, address, at, pin) {
      const spread = map.project(bounds.getNorthWest(), maxZoom).distanceTo(map.project(bounds.getSouthEast(), maxZoom));
      if (spread > 60 && map.getZoom() < maxZoom) {
        map.setView(bounds.getCenter(), Math.max(map.getBoundsZoom(bounds, false, L.point(72, 56)), map.getZoom() + 1), { animate });
        return;
      }
      const list = (await fetchView(address))?.getElementById("map-devices");
      if (!list) return;
      for (const e of list.querySelectorAll("[id]")) e.removeAttribute("id");
      const heading = element("b", "", (list.querySelector("h2")?.textContent || "").replace("in view", "here"));
      openPopup(at, pin, heading, ...list.querySelectorAll("table, .pager"));
    }

    /**
     * openPopup moves the focus into a popup. Escape closes it, and moves the focus back.
     * @param {Position} at
     * @param {HTMLElement} pin
     * @param {Node[]} children
     */
    function openPopup(at, pin, ...children) {
      const content = element("div", "", ...children);
      const popup = L.popup({ offset: [0, -6], minWidth: 170, maxWidth: Math.min(340, canvas.clientWidth - 70), maxHeight: Math.min(280, canvas.clientHeight - 110) }).setLatLng(at).setContent(content).openOn(map);
      popup.getElement().addEventListener("keydown", (/** @type {KeyboardEvent} */ e) => {
        if (e.key !== "Escape") return;
        popup.close();
        (pin.isConnected ? pin : map.getContainer()).focus({ preventScroll: true });
      });
      content.querySelector("a")?.focus({ preventScroll: true });
    }

    let resized = false;
    map.on("resize", () => { resized = true; });
    map.on("moveend", () => {
      if (resized) moveQuietly(loadView);
      else loadView();
      resized = false;
    });
    watchParts(["map-clusters"], drawMarkers);
    const box = new URLSearchParams(location.search).get("bbox");
    if (box) {
      fitted = true;
      moveQuietly(() => map.fitBounds(parseBox(box, 0), { padding: [-1, -1] })); // the box was rounded
    } else if (!fitDevices()) {
      moveQuietly(() => map.setView([30, 10], canvas.clientWidth > 600 ? 2 : 1));
    }
  }

  start(showFleet);
})();
