package device

import (
	"strings"

	"dormouse/bench/device/lot"
	"dormouse/codec/lwm2m"
)

var (
	pathModel  = lwm2m.NewPath(3, 0, 1)
	pathOffset = lwm2m.NewPath(3, 0, 14)
	pathZone   = lwm2m.NewPath(3, 0, 15)
	pathCell   = lwm2m.NewPath(4, 0, 8)
)

// setTraits gives the device its model, radio cell and time zone.
func (c *Client) setTraits() {
	o := &c.product.options
	if len(o.Models) > 0 {
		c.tree.Set(pathModel, lwm2m.String(o.Models[lot.Model.Pick(c.seed, len(o.Models))]))
	}
	if o.Cells > 0 && c.tree.Exists(pathCell) {
		c.tree.Set(pathCell, lwm2m.Integer(int64(c.cell())))
	}
	switch {
	case strings.HasPrefix(o.Zone, "+"), strings.HasPrefix(o.Zone, "-"):
		c.tree.Set(pathOffset, lwm2m.String(o.Zone))
		c.tree.Set(pathZone, lwm2m.String(""))
	case o.Zone != "":
		c.tree.Set(pathZone, lwm2m.String(o.Zone))
	}
}

// cell is the device's number among Options.Cells, or 0.
func (c *Client) cell() int {
	if n := c.product.options.Cells; n > 0 {
		return 1 + lot.Cell.Pick(c.seed, n)
	}
	return 0
}
