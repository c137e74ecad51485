package app

import (
	"slices"

	"dormouse/codec/wire"
)

// LosingDatagrams returns the options of a node that drops a datagram from another node if isLost says so.
func (o Options) LosingDatagrams(isLost func(wire.Forward) bool) Options {
	o.wrapForwarded = func(take func(wire.Node, []wire.Forward)) func(wire.Node, []wire.Forward) {
		return func(from wire.Node, batch []wire.Forward) { take(from, slices.DeleteFunc(slices.Clone(batch), isLost)) }
	}
	return o
}

// KeepingLeaders returns the options of a node that does not restore the balance of leaders while isKept says so.
func (o Options) KeepingLeaders(isKept func() bool) Options {
	o.keepsLeaders = isKept
	return o
}
