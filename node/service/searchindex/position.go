package searchindex

import "dormouse/node/service/geo"

// Position returns the device's c8y_Position, or the zero Point if it has no valid one.
func (e *Entry) Position() geo.Point { return e.row.position }
