package searchindex

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// The own card of a device that has replaced others ends with their number, and with the ID, the endpoint name and the
// serial number of each.

func appendLine(card []byte, line search.Predecessors) []byte {
	if len(line) == 0 {
		return card
	}
	card = append(card, byte(len(line)))
	for _, p := range line {
		card = p.ID.Append(card)
		card = appendTexts(card, []byte(p.Endpoint[:min(len(p.Endpoint), maxText)]), []byte(p.Serial[:min(len(p.Serial), maxText)]))
	}
	return card
}

// appendPredecessors appends the device's line, whose texts share the memory of the table.
func (e *Entry) appendPredecessors(line search.Predecessors) search.Predecessors {
	if !e.row.hasLine {
		return line
	}
	card := e.afterOwnTexts()
	if e.row.hasAttributes {
		card = card[2+len(e.Attributes()):]
	}
	count := card[0]
	card = card[1:]
	for range count {
		p := search.Predecessor{ID: ids.Object(binary.BigEndian.Uint64([]byte(card[:8]))), Endpoint: textAt(card, 8, 0), Serial: textAt(card, 8, 1)}
		card = card[8+1+len(p.Endpoint)+1+len(p.Serial):]
		line = append(line, p)
	}
	return line
}
