package registration

import (
	"slices"
	"strings"

	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/service/credentials"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxKeyHolders limits the devices that are named for each state of the keys.
const maxKeyHolders = 10

// keyHolder is a device that a row of the page "Keys" names.
type keyHolder struct {
	web.Link
	IsReplaced bool
}

// keyRow is one state of the keys, with the first of its devices.
type keyRow struct {
	credentials.RotationRow
	Devices    []keyHolder
	More       int64 // the devices that are not named
	IsSwitched bool  // the devices connect with their new key
}

func keyFilter(s keyring.State) string { return "key:" + search.KeyStates[s] }

// switchedStates are those in which a device needs no older key for the LwM2M server, because it has taken its new one.
var switchedStates = []string{
	keyFilter(keyring.StateInUse), keyFilter(keyring.StateCutOff), keyFilter(keyring.StateBootstrapRefused),
	keyFilter(keyring.StateOldBootstrap),
}

// addRows names the devices in each state. It also says how many devices use their new key, and how many never will
// because they have been replaced.
func (p *keysPage) addRows(v *web.Visit) {
	var switched int64
	for _, state := range p.Status.Rows() {
		row := keyRow{RotationRow: state, IsSwitched: slices.Contains(switchedStates, state.Filter)}
		row.Devices, _ = p.findHolders(v, state.Filter)
		row.More = max(state.Count-int64(len(row.Devices)), 0)
		if row.IsSwitched {
			switched += state.Count
		}
		p.Rows = append(p.Rows, row)
	}
	if switched+p.Status.Old > 0 {
		p.Switched = words.Count(switched, "device") + human.OneOrMany(switched, " uses its", " use their") + " new key."
	}
	if p.Status.Harms() == 0 || p.Names != nil {
		return
	}
	_, replaced := p.findHolders(v, "key:old -"+keyFilter(keyring.StateOldBootstrap)+" state:replaced")
	if replaced > 0 {
		p.Replaced = "Do not wait for " + words.Count(replaced, "replaced device") + ", which cannot fetch a new key. " +
			"Retiring the older keys affects such a device only if you undo its replacement."
	}
}

// findHolders returns the first of the selected devices that match further terms, and the number of all of them.
func (p *keysPage) findHolders(v *web.Visit, terms string) (holders []keyHolder, total int64) {
	switch {
	case p.ticked != nil:
		return p.ticked[terms], int64(len(p.ticked[terms]))
	case p.Names != nil:
		return []keyHolder{{Link: web.Link{Name: p.Names[0]}}}, 1
	}
	if p.terms != platform.AllDevices {
		terms = p.terms + " " + terms
	}
	found, _ := fleetview.FindDevices(v, terms, "", maxKeyHolders) // after an error, the devices are only counted
	for _, d := range found.Devices {
		holders = append(holders, keyHolder{web.Link{Name: d.Name, Address: web.DeviceURL(d.ID, "")}, !d.ReplacedAt.IsZero()})
	}
	return holders, found.Count.Total
}

// nameHarmedDevices returns the warnings that name the devices which still need an older key.
func (p *keysPage) nameHarmedDevices() (warnings []string) {
	var names []string
	for _, row := range p.Rows {
		if !row.IsOld || row.Filter == keyFilter(keyring.StateOldBootstrap) {
			continue
		}
		for _, d := range row.Devices {
			name := d.Name
			if d.IsReplaced {
				name += " (replaced)"
			}
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	more := p.Status.Harms() - int64(len(names))
	if more > 0 {
		names = append(names, "and "+words.Number(more)+" more, which the page “Keys” links to")
	}
	warnings = append(warnings, "These devices still need an older key: "+strings.Join(names, ", ")+".")
	if p.Replaced != "" {
		warnings = append(warnings, p.Replaced)
	}
	return warnings
}
