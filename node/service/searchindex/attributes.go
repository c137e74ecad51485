package searchindex

import (
	"encoding/binary"

	"dormouse/internal/domain/attributes"
)

// A device's attributes follow the texts of its own card (see facts.go), as a two-byte length and an
// attributes.Set. The card of a device without attributes has neither, so attributes use no memory in a fleet that
// has none.

// appendAttributes appends the device's attributes, if it has any, to its own card.
func (f *facts) appendAttributes(card []byte) []byte {
	if len(f.attributes) == 0 {
		return card
	}
	return append(binary.BigEndian.AppendUint16(card, uint16(len(f.attributes))), f.attributes...)
}

// Attributes returns the device's attributes. The result shares the memory of the whole table, so a caller that
// keeps it must copy it.
func (e *Entry) Attributes() attributes.Set {
	if !e.row.hasAttributes {
		return ""
	}
	card := e.afterOwnTexts()
	return attributes.Set(card[2:][:int(card[0])<<8|int(card[1])])
}

// afterOwnTexts returns the table's cards from the end of the device's own texts on.
func (e *Entry) afterOwnTexts() string {
	card := e.table.cards[e.row.own:]
	for range ownSerial + 1 {
		card = card[1+int(card[0]):]
	}
	return card
}

// HasAttributes reports whether any device in the table has attributes.
func (t *Table) HasAttributes() bool {
	for i := range t.rows {
		if t.rows[i].hasAttributes {
			return true
		}
	}
	return false
}
