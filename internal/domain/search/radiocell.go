package search

import "dormouse/internal/domain/filter"

// CellFragment is the name of the managed object's field that describes the device's radio cell.
const CellFragment = "c8y_Mobile"

// AppendCellName appends the name of the radio cell in a c8y_Mobile fragment to dst. The name consists of
// the country code, the network code and the cell ID, as in 262-01-4711, and omits codes that are
// missing. AppendCellName appends nothing if the cell ID is missing.
func AppendCellName(dst, fragment []byte) []byte {
	var mcc, mnc, cell []byte
	filter.Members(fragment, func(name, value []byte) bool {
		switch string(name) {
		case "mcc":
			mcc = value
		case "mnc":
			mnc = value
		case "cellId":
			cell = value
		}
		return true
	})
	var room [32]byte
	text := func(value []byte) []byte {
		if plain, ok := filter.AppendPlain(room[:0], value); ok {
			return plain
		}
		return nil
	}
	if len(text(cell)) == 0 {
		return dst
	}
	for _, value := range [...][]byte{mcc, mnc} {
		part := text(value)
		if len(part) == 1 {
			dst = append(dst, '0')
		}
		if len(part) > 0 {
			dst = append(append(dst, part...), '-')
		}
	}
	return append(dst, text(cell)...)
}

// CellOf returns the name of a device's radio cell, given the JSON fragments of its managed object. It
// returns "" if the cell is unknown.
func CellOf(fragments []byte) (cell string) {
	filter.Members(fragments, func(name, value []byte) bool {
		if string(name) == CellFragment {
			cell = string(AppendCellName(nil, value))
		}
		return cell == ""
	})
	return cell
}
