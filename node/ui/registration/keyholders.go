package registration

import (
	"slices"
	"strings"

	"dormouse/actors/keyring"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/service/credentials"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxKeyHolders limits the devices that are named for each state of the keys.
const maxKeyHolders = 10

// keyRow is one state of the keys, with the first of its devices.
type keyRow struct {
	credentials.RotationRow
	Devices    []web.Link
	More       int64 // the devices that are not named
	IsSwitched bool  // the devices connect with their new key
}

func keyFilter(s keyring.State) string { return "key:" + search.KeyStates[s] }

// switchedStates are those in which every device has taken its new key for the LwM2M server. In other states, some devices may
// have taken it too, and still wait for their bootstrap key.
var switchedStates = []string{
	keyFilter(keyring.StateInUse), keyFilter(keyring.StateCutOff), keyFilter(keyring.StateBootstrapRefused),
	keyFilter(keyring.StateOldBootstrap),
}

// separateReplaced splits the status into that of the replaced devices and that of the others.
func (p *keysPage) separateReplaced(v *web.Visit) (err error) {
	if p.ticked == nil && p.Status.Devices > 0 {
		p.replaced, err = p.client(v).StatusOfReplaced(v.Context())
	}
	p.InService = p.Status.Without(p.replaced)
	return err
}

// addRows names the devices in each state, and those that use their new key. The replaced devices get one row of their own.
func (p *keysPage) addRows(v *web.Visit) {
	for _, state := range p.InService.Rows() {
		row := p.newRow(v, state)
		row.IsSwitched = slices.Contains(switchedStates, state.Filter)
		p.Rows = append(p.Rows, row)
	}
	if p.replaced.Devices > 0 {
		p.Rows = append(p.Rows, p.newRow(v, credentials.ReplacedRow(p.replaced)))
	}
	switched := p.InService.UsingNewKey
	if switched+p.InService.Old > 0 {
		p.Switched = words.Count(switched, "device") + human.OneOrMany(switched, " uses its", " use their") + " new key"
		if len(p.InService.UsingNewKeyNames) > 0 {
			p.Switched += ": " + credentials.JoinNames(p.InService.UsingNewKeyNames, switched)
		}
		p.Switched += "."
	}
}

func (p *keysPage) newRow(v *web.Visit, state credentials.RotationRow) keyRow {
	row := keyRow{RotationRow: state}
	switch {
	case p.ticked != nil:
		row.Devices = p.ticked[state.Filter]
	case p.Names != nil:
		row.Devices = []web.Link{{Name: p.Names[0]}}
	default:
		if p.replaced.Devices > 0 && state.Filter != credentials.ReplacedTerm {
			row.Filter += " -" + credentials.ReplacedTerm
		}
		found, _ := fleetview.FindDevices(v, credentials.WithTerms(p.terms, row.Filter), "", maxKeyHolders) // after an error, the devices are only counted
		for _, d := range found.Devices {
			row.Devices = append(row.Devices, web.Link{Name: d.Name, Address: web.DeviceURL(d.ID, "")})
		}
	}
	row.More = max(state.Count-int64(len(row.Devices)), 0)
	return row
}

// consequences describes what retiring the older keys would do, and to which devices.
func (p *keysPage) consequences() string {
	text := strings.Join(p.InService.Consequences(), " ")
	if p.replaced.Old > 0 {
		text += " It also ends the older keys of " + words.Count(p.replaced.Old, "replaced device") + ", which matters only if you undo a replacement."
	}
	return text
}
