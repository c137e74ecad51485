package scenario

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dormouse/bench/device/fota"
)

// Traits are how the devices of a group look to a campaign, and how they go wrong.
type Traits struct {
	Model string // /3/0/1; "": the group's name
	Cells int    // the devices are in the radio cells 1 to Cells; 0: they have no object 4
	Zone  string // /3/0/15, which a server may write; "": they have none
	Meter bool   // the devices are water meters, and notify the readings of a day

	EndDevices int // each device is a gateway for so many, which take turns in its Sends; 0: it is none

	Result    int           // of /5/0/5, with which an update fails; 0: none
	Fault     fota.Fault    // by which it fails; "": none
	FailShare float64       // of the devices; 0: all
	FailAfter time.Duration // until a rollback, or a later muteness; 0: the default of fota

	DriftAfter      time.Duration // a written Zone is undone; 0: not by time
	DriftAtRegister bool
}

// maxEndDevices is what a dormouse takes of one gateway.
const maxEndDevices = 1000

// faults are those that the devices of a scenario can have.
var faults = oneOf(fota.Mute, fota.MuteLater, fota.RollsBack, fota.KeepsVersion, fota.BootsOld)

func (t *Traits) fields() []field {
	return []field{
		value("model", &t.Model, anyText),
		value("cells", &t.Cells, whole(Count, 1, MaxFleet)),
		value("zone", &t.Zone, anyText),
		value("meter", &t.Meter, boolean),
		value("end-devices", &t.EndDevices, whole(Count, 1, maxEndDevices)),
		value("firmware-fail", new(string), t.readFailure),
		value("firmware-fail-share", &t.FailShare, Share.between(0.000001, 1)),
		value("firmware-fail-after", &t.FailAfter, period),
		value("drift", new(string), t.readDrift),
	}
}

func (t *Traits) readFailure(s string) (_ string, err error) {
	if t.Result, err = strconv.Atoi(s); err != nil {
		if t.Fault, err = faults(s); err != nil {
			err = fmt.Errorf("%w, or an Update Result from 2 to 11", err)
		}
	} else if t.Result < 2 || t.Result > 11 || t.Result == 7 || t.Result == 9 {
		err = fmt.Errorf("%q is not a valid Update Result for a firmware push: it must be from 2 to 11, except 7 and 9", s)
	}
	return s, err
}

func (t *Traits) readDrift(s string) (_ string, err error) {
	t.DriftAtRegister = strings.EqualFold(s, "register")
	if !t.DriftAtRegister {
		if t.DriftAfter, err = period(s); err != nil {
			err = fmt.Errorf("%w, or the word register", err)
		}
	}
	return s, err
}

// checkKeys refuses keys that would have no effect.
func (t *Traits) checkKeys(given map[string]bool) error {
	switch {
	case given["firmware-fail-share"] && !given["firmware-fail"]:
		return errors.New("the key \"firmware-fail-share\" requires the key \"firmware-fail\"")
	case given["firmware-fail-after"] && t.Fault != fota.MuteLater && t.Fault != fota.RollsBack:
		return errors.New("the key \"firmware-fail-after\" requires the key \"firmware-fail\" to be mute-later or rolls-back")
	case t.Meter && t.Cells > 0:
		return errors.New("the key \"meter\" cannot be combined with the key \"cells\"")
	case t.EndDevices > 0 && (t.Meter || t.Cells > 0):
		return errors.New("the key \"end-devices\" cannot be combined with the keys \"meter\" or \"cells\"")
	case given["drift"] && t.Zone == "":
		return errors.New("the key \"drift\" requires the key \"zone\", because the time zone is the setting that drifts")
	}
	return nil
}

func (t *Traits) describe(c *clauses) {
	c.add(t.Meter, "water meters")
	c.add(t.EndDevices > 0, "gateways for %d end devices each", t.EndDevices)
	c.add(t.Model != "", "model %s", t.Model)
	c.add(t.Cells > 0, "in %d cells", t.Cells)
	c.add(t.Zone != "", "zone %s", t.Zone)
	c.add(t.Result != 0, "updates end with result %d", t.Result)
	c.add(t.Fault != "", "firmware fault %s", t.Fault)
	c.add(t.FailAfter > 0, "after %v", t.FailAfter)
	c.add(t.FailShare > 0, "in %s of the devices", Share.Format(t.FailShare))
	c.add(t.DriftAfter > 0, "drift after %v", t.DriftAfter)
	c.add(t.DriftAtRegister, "drift at each Register")
}
