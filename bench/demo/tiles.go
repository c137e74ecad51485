package demo

import (
	"fmt"
	"math"
	"net"
	"net/http"
	"time"
)

const (
	tilePixels = 256
	// Tiles below firstTownZoom are transparent, so that the map shows its own outlines of countries.
	firstTownZoom = 10
	lastZoom      = 22
)

// startTileServer serves the map of the town on a free port of 127.0.0.1, and returns the server's URL.
// The caller must call stop.
func startTileServer() (origin string, stop func(), err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, fmt.Errorf("cannot serve the map of the town: %w", err)
	}
	server := &http.Server{Handler: http.HandlerFunc(serveTile), ReadHeaderTimeout: time.Minute}
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		_ = server.Serve(listener) // the map also works without tiles
	}()
	stop = func() {
		_ = server.Close()
		<-stopped
	}
	return "http://" + listener.Addr().String(), stop, nil
}

// tileFlags returns the flags with which a node uses the tile server.
func tileFlags(origin string) []string {
	return []string{"--map-tiles=" + origin + "/{z}/{x}/{y}.svg", "--map-attribution=Simulated streets of an invented town"}
}

// serveTile responds with one tile. Each tile contains the whole town, and its viewBox selects the visible part.
func serveTile(w http.ResponseWriter, r *http.Request) {
	var zoom, x, y uint
	_, err := fmt.Sscanf(r.URL.Path, "/%d/%d/%d.svg", &zoom, &x, &y)
	if err != nil || zoom > lastZoom || max(x, y) >= 1<<zoom {
		http.NotFound(w, r)
		return
	}
	corner, side := tileSquare(zoom, x, y)
	w.Header().Set("Content-Type", "image/svg+xml")
	w.Header().Set("Cache-Control", "max-age=3600")
	fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[1]d" viewBox="%[2]f %[3]f %[4]f %[4]f"`,
		tilePixels, corner.east, -corner.north, side)
	if zoom < firstTownZoom {
		fmt.Fprint(w, "/>")
		return
	}
	fmt.Fprint(w, ` style="background: var(--land)">`, mapStyle)
	drawTown(w, side/tilePixels)
	fmt.Fprint(w, "</svg>")
}

// tileSquare returns the north-west corner of a Web Mercator tile, and the length of its sides in metres. The town
// is so small that the scale at its centre applies to all of it.
func tileSquare(zoom, x, y uint) (corner point, side float64) {
	const latitude = centreLatitude * math.Pi / 180
	world := 360 * metresPerDegree * math.Cos(latitude)
	side = math.Ldexp(world, -int(zoom))
	corner.east = float64(x)*side - world*(0.5+centreLongitude/360)
	corner.north = world*(0.5-math.Asinh(math.Tan(latitude))/(2*math.Pi)) - float64(y)*side
	return corner, side
}
