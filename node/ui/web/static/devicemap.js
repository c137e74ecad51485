// The map of one device, with its track.
"use strict";

(() => {
  const { L, fitView, element, parseNumbers, nearLongitude, stateGlyph, pinMarker, watchParts, start } = baseMap;

  /**
   * showDevice draws the device's track and its position. The view follows them until the user moves it.
   * @param {any} map
   * @param {HTMLElement} canvas
   */
  function showDevice(map, canvas) {
    const layers = L.layerGroup().addTo(map);
    let following = true;
    for (const type of ["pointerdown", "wheel", "keydown"]) canvas.addEventListener(type, () => { following = false; }, { capture: true, passive: true });

    function draw() {
      layers.clearLayers();
      const now = /** @type {HTMLElement | null} */ (document.querySelector("#place [data-position]"));
      const rows = [...document.querySelectorAll("#track tbody tr")];
      const position = now ? parseNumbers(now.dataset.position) : null;
      let near = position ? position[1] : 0; // each step takes the short way, also across the antimeridian
      const track = rows.map((row) => {
        const at = nearLongitude(parseNumbers(row.children[1].textContent), near);
        near = at[1];
        return at;
      });
      const shown = position && !(location.search.includes("from=") && track.length) ? [position, ...track] : track;
      if (!shown.length) map.setView([30, 10], map.getMinZoom(), { animate: false });
      else if (following) fitView(map, canvas, L.latLngBounds(shown));
      if (now && Number(now.dataset.radius)) L.circle(position, { radius: Number(now.dataset.radius), className: "radius", interactive: false }).addTo(layers);
      for (const className of ["track-edge", "track"]) L.polyline(track, { className, interactive: false }).addTo(layers);
      track.forEach((at, i) => {
        const first = i === track.length - 1;
        const stop = L.circleMarker(at, { radius: first ? 5 : 2.5, className: first ? "stop first" : "stop" }).addTo(layers);
        const time = rows[i].querySelector("time")?.title || "";
        stop.on("mouseover click", () => map.openTooltip(element("span", "", time), at)).on("mouseout", () => map.eachLayer((/** @type {any} */ l) => l instanceof L.Tooltip && l.remove()));
      });
      if (now) pinMarker(/** @type {Position} */ (position), element("span", "map-pin", stateGlyph(canvas, now))).addTo(layers);
    }

    watchParts(["place", "track"], draw);
    draw();
  }

  start(showDevice);
})();
