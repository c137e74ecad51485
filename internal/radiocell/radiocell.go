// Package radiocell names the radio cell of a device by its fragment c8y_Mobile. Searches and the
// limits of campaigns use the same name.
package radiocell

import "dormouse/codec/filter"

// Fragment is the member of a managed object that has the cell.
const Fragment = "c8y_Mobile"

// AppendName appends country, network and cell, as far as the fragment has them: 262-01-4711.
// It appends nothing if the cell is missing.
func AppendName(dst, fragment []byte) []byte {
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

// Of returns the name of the cell in the fragments of a device, "" for none.
func Of(fragments []byte) (cell string) {
	filter.Members(fragments, func(name, value []byte) bool {
		if string(name) == Fragment {
			cell = string(AppendName(nil, value))
		}
		return cell == ""
	})
	return cell
}
