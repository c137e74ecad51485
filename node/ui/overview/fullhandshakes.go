package overview

import (
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// fullHandshakeList names the devices that make a full handshake on most of their wake-ups.
type fullHandshakeList struct {
	Sentence string
	Devices  []fullHandshakeRow
	Others   string // the number of devices that are not named, or "" for none
}

type fullHandshakeRow struct{ Name, Address, Share string }

// newFullHandshakeList returns nil if there are no such devices.
func newFullHandshakeList(all api.FullHandshakes) *fullHandshakeList {
	if all.Count == 0 {
		return nil
	}
	list := &fullHandshakeList{Sentence: view.DescribeFullHandshakes(all.Count)}
	for _, d := range all.Devices {
		list.Devices = append(list.Devices, fullHandshakeRow{
			Name: d.Name, Address: web.DeviceURL(d.ID, ""), Share: words.FormatPercent(float64(d.Percent)),
		})
	}
	if others := all.Count - int64(len(all.Devices)); others > 0 {
		list.Others = words.Number(others)
	}
	return list
}
