package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/node/service/coverage"
)

// PreviewReplacement returns what Replace would do, and changes nothing.
func (f *Fleet) PreviewReplacement(_ context.Context, old, successor ids.Object, at time.Time) (coverage.Takeover, error) {
	v := f.request()
	p, err := v.planReplacement(&replaceArgs{Old: old, New: successor, At: at}, time.Now())
	if err != nil {
		return coverage.Takeover{}, err
	}
	preview := coverage.Takeover{At: time.UnixMilli(p.at).UTC(), OldName: p.old.Record.Name, IsRecorded: p.isTakenOver()}
	preview.Spare, err = f.DescribeDevice(successor, true)
	if err != nil {
		return preview, err
	}
	if preview.IsRecorded {
		preview.Installed, err = f.DescribeDevice(successor, false)
		return preview, err
	}
	step, ownGroups, err := v.takeoverStep(p)
	if err != nil {
		return preview, err
	}
	t := replacement.Takeover{Link: step.Other, Line: step.Line}
	own, _ := platform.ParseFragments([]byte(p.successor.Record.Settings.Fragments)) // an empty string yields no fragments
	given := t.Give(replacement.DetailsOf(own, step.Details), step.Details)
	preview.Installed = describe(p.successor, own.Merge(given), slices.Concat(preview.Spare.Groups, step.Groups), &t)
	preview.Warnings = p.warnings(ownGroups)
	profile, err := v.overwrittenProfile(p, &step)
	preview.Overwritten = append(p.overwritten(&t), profile...)
	return preview, err
}

// overwritten names the details of the new device that a takeover overwrites.
func (p devicePair) overwritten(t *replacement.Takeover) (list []string) {
	name := p.successor.Record.Name
	defaultNames := []string{strconv.Quote(name), strconv.Quote(p.successor.Record.EndDevice().DeviceID)}
	for _, key := range slices.Sorted(maps.Keys(t.Before)) {
		attribute, isAttribute := strings.CutPrefix(key, attributes.Prefix)
		switch {
		case isAttribute:
			list = append(list, fmt.Sprintf("The attribute %s of %s changes from %q to %q.", attribute, name, t.Before[key], t.Given[key]))
		case key == attributes.PositionFragment:
			list = append(list, "The position of "+name+" is overwritten with that of the old device.")
		case key == "name" && !slices.Contains(defaultNames, t.Before[key]):
			list = append(list, fmt.Sprintf("The name of %s changes from %s to %s.", name, t.Before[key], t.Given[key]))
		}
	}
	return list
}

// overwrittenProfile says so if the new device keeps a profile, and the step gives it another one.
func (v view) overwrittenProfile(p devicePair, step *replacement.Step) ([]string, error) {
	if len(step.Profile) == 0 || p.successor.Contact.Desired == desired.None {
		return nil, nil
	}
	given, err := desired.Parse(step.Profile)
	if err != nil {
		return nil, err
	}
	own, _, err := v.keptProfile(p.successor.ID.Object())
	if err != nil || own.Profile == given.Profile {
		return nil, err
	}
	return []string{fmt.Sprintf("The kept profile of %s changes from %q to %q.", p.successor.Record.Name, own.Profile, given.Profile)}, nil
}
