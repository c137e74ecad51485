package demo

import (
	"fmt"
	"io"
	"math"
)

// halfStreet is half of the length of each street, in metres.
const halfStreet = 320

// mapStyle has the colours of the map for both colour schemes of the web interface.
const mapStyle = `<style>
svg { --land: #edf0e4; --built: #e9e4da; --wood: #d0e3c0; --water: #b3d6e8; --kerb: #cfc8ba; --street: #fff; --road: #fbe9b7; --house: #cdbfae; --ink: #55605c }
@media (prefers-color-scheme: dark) {
svg { --land: #1b2321; --built: #252b2b; --wood: #1e3126; --water: #1d3a4b; --kerb: #161b1b; --street: #424b4c; --road: #5c5640; --house: #4c4944; --ink: #b5c0bc }
}
path { fill: none; stroke-linecap: round; stroke-linejoin: round }
text { fill: var(--ink); stroke: var(--land); stroke-width: .2em; stroke-linejoin: round; paint-order: stroke; font-family: sans-serif; text-anchor: middle; dominant-baseline: central }
</style>`

// countryside draws the woods, a pond and the river.
const countryside = `<path style="fill: var(--wood)" d="M-520-760Q-380-560-60-640T330-900 120-1350-480-1250-520-760Z
M1200-420Q1150-150 1480-90T2050-420 1750-900 1200-420ZM-1500 380Q-1250 200-900 330T-620 590-1150 640-1500 380Z
M-200 1150Q150 900 520 1080T600 1600-100 1650-200 1150Z"/>
<path style="fill: var(--water)" d="M-260-860Q-200-760-60-800T20-940-160-980-260-860Z"/>
<path style="stroke: var(--water)" stroke-width="70" d="M-9000 1500C-6000 200-3400 1100-2400 900S-1500 620-1100 690
-600 640-300 660 150 590 400 600 800 760 1100 770 1700 500 2400 750 6000 400 9000 1500"/>`

// String returns the point as SVG coordinates, whose y axis points south.
func (p point) String() string { return fmt.Sprintf("%.1f %.1f", p.east, -p.north) }

// drawTown writes the town as SVG elements whose unit is one metre. pixel is the size of a pixel in metres, which
// determines how large the labels are, and which of them fit.
func drawTown(w io.Writer, pixel float64) {
	fmt.Fprint(w, countryside)
	streets := ""
	for _, d := range districts {
		fmt.Fprintf(w, `<path style="fill: var(--built); stroke: var(--built)" stroke-width="130" d="%s"/>`, d.outline())
		streets += d.outline()
		for street := range d.streets {
			streets += fmt.Sprintf("M%vL%v", d.beside(street, -halfStreet, 0), d.beside(street, halfStreet, 0))
		}
	}
	const line = `<path style="stroke: var(--%s)" stroke-width="%d" d="%s"/>`
	fmt.Fprintf(w, line, "kerb", 22, streets)
	fmt.Fprintf(w, line, "kerb", 28, mainRoads())
	fmt.Fprintf(w, line, "street", 17, streets)
	fmt.Fprintf(w, line, "road", 22, mainRoads())
	for _, d := range districts {
		d.drawHouses(w)
		d.drawLabels(w, pixel)
	}
}

// mainRoads returns the SVG path of the roads that connect the districts and lead out of the town.
func mainRoads() string {
	const start, end = -halfStreet, halfStreet
	oldTown := districts[0].beside
	riverside := districts[1].beside
	hillside := districts[2].beside
	orchards := districts[3].beside
	return fmt.Sprintf("M-9000-900Q-2000-200 %vL%v %v %v %v %vQ2000 600 9000 300",
		orchards(4, 0, 0), orchards(0, 0, 0), oldTown(4, start, 0), oldTown(4, end, 0), riverside(2, start, 0), riverside(2, end, 0)) +
		fmt.Sprintf("M2000 9000Q600 1400 %vL%v %v %vQ1700-950 5000-8000",
			oldTown(0, end, 0), oldTown(5, end, 0), hillside(1, start, 0), hillside(1, end, 0))
}

// outline returns the SVG path around the district's streets.
func (d district) outline() string {
	last := len(d.streets) - 1
	return fmt.Sprintf("M%vL%v %v %vZ",
		d.beside(0, -halfStreet, 0), d.beside(0, halfStreet, 0), d.beside(last, halfStreet, 0), d.beside(last, -halfStreet, 0))
}

// alignedAt returns the SVG transform that moves an element to a point, and turns it parallel to the streets.
func (d district) alignedAt(p point) string {
	return fmt.Sprintf("translate(%v) rotate(%.1f)", p, -d.bearing*180/math.Pi)
}

func (d district) drawHouses(w io.Writer) {
	for street := range d.streets {
		for house := range housesPerStreet {
			fmt.Fprintf(w, `<rect style="fill: var(--house)" x="-16" y="-11" width="32" height="22" transform="%s"/>`,
				d.alignedAt(d.plot(street, house)))
		}
	}
}

// drawLabels writes the names of the district and of its streets, as far as they fit.
func (d district) drawLabels(w io.Writer, pixel float64) {
	const label = `<text font-size="%d" font-weight="%s" transform="%s scale(%f)">%s</text>`
	if pixel < 12 {
		fmt.Fprintf(w, label, 14, "bold", d.alignedAt(d.beside(len(d.streets)-1, 0, 110)), pixel, d.name)
	}
	if pixel < 3 {
		for street, name := range d.streets {
			fmt.Fprintf(w, label, 10, "normal", d.alignedAt(d.beside(street, 0, 0)), pixel, name)
		}
	}
}
