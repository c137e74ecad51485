package app

import (
	"dormouse/codec/format"
	"dormouse/node/service/selections"
)

// Selections returns the node's registry of stored selections.
func (a *App) Selections() *selections.Registry { return a.selections }

// FoundingAt returns the options of a node whose new data has an earlier format level, as if its upgrade were not finalized.
func (o Options) FoundingAt(level format.Level) Options {
	o.foundingLevel = level
	return o
}
