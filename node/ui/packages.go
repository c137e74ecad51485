package ui

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"dormouse/actors/access"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware"] = page{show: showPackages}
	mainMenu.add(menuItem{order: 50, name: "Firmware", address: "firmware", needs: access.InventoryRead, icon: "firmware", section: "firmware", onPhone: true})
}

// packagesPage is the firmware repository, and which versions the devices run.
type packagesPage struct {
	Sentence  string
	Rows      []packageRow
	Truncated bool
	Running   runningVersions
	CanAdd    bool
}

type packageRow struct {
	client.FirmwarePackage
	Address string
	Latest  string
	Added   words.Moment
}

// runningVersions are those that most devices report.
type runningVersions struct {
	Rows  []runningVersion
	Notes []string // about the devices that no row counts
}

type runningVersion struct {
	Version, Devices, Address string
	Share                     string // of all devices, as a width
}

// maxRunningVersions bounds the rows of runningVersions.
const maxRunningVersions = 12

// mayAddPackages is what an upload needs.
const mayAddPackages = access.InventoryWrite | access.BinaryWrite

func packageAddress(id string) string { return Root + "firmware/packages/" + id }

func showPackages(v *visit) (view, error) {
	all, err := v.api().FirmwarePackages(v.Context(), "")
	if err != nil {
		return view{}, err
	}
	census, err := v.census(filter.Search{})
	if err != nil {
		return view{}, err
	}
	p := packagesPage{Sentence: "No firmware package yet", Truncated: all.Truncated, Running: runningOf(census, ""), CanAdd: v.can(mayAddPackages)}
	var versions int64
	for _, one := range all.Packages {
		row := packageRow{FirmwarePackage: one, Address: packageAddress(one.ID)}
		if len(one.Versions) > 0 {
			row.Latest, row.Added = one.Versions[0].Version, v.clock.Moment(one.Versions[0].Created)
		}
		p.Rows, versions = append(p.Rows, row), versions+int64(len(one.Versions))
	}
	if len(p.Rows) > 0 {
		p.Sentence = words.Count(int64(len(p.Rows)), "firmware package") + " with " + words.Count(versions, "version")
	}
	return view{template: "packages", title: "Firmware", section: "firmware", data: p}, nil
}

// runsSearch finds the devices of a type that run a version; "" stands for any.
func runsSearch(deviceType, version string) (s filter.Search) {
	if deviceType != "" && deviceType != "c8y_lwm2m" { // which fits all
		s.Words = append(s.Words, filter.Word{Key: filter.Type, Values: []filter.Value{{Text: deviceType}}})
	}
	if version != "" {
		s.Words = append(s.Words, filter.Word{Key: filter.Firmware, Values: []filter.Value{{Text: version}}})
	}
	return s
}

func runsAddress(deviceType, version string) string {
	s := runsSearch(deviceType, version)
	return devicesAddress("", s.String(), "")
}

// runningOf reads a census of the devices of a type.
func runningOf(c backend.Census, deviceType string) (r runningVersions) {
	by := c.By[filter.Firmware.String()]
	versions := slices.SortedFunc(maps.Keys(by), func(a, b string) int { return cmp.Or(cmp.Compare(by[b], by[a]), cmp.Compare(b, a)) })
	others := c.Others[filter.Firmware.String()]
	unknown := c.Total - others
	for i, version := range versions {
		n := by[version]
		if unknown -= n; i >= maxRunningVersions {
			others += n
			continue
		}
		r.Rows = append(r.Rows, runningVersion{version, words.Count(n, "device"), runsAddress(deviceType, version), meterWidth(n, c.Total)})
	}
	if others > 0 {
		r.Notes = append(r.Notes, "Other versions: "+words.Count(others, "device")+".")
	}
	if unknown > 0 {
		r.Notes = append(r.Notes, "No version reported: "+words.Count(unknown, "device")+".")
	}
	if c.Counting > 0 {
		r.Notes = append(r.Notes, "Devices are still being counted.")
	}
	r.Notes = append(r.Notes, missingOf(c.Gaps)...)
	return r
}

// meterWidth is a share as the width of a bar.
func meterWidth(part, whole int64) string {
	return strconv.FormatFloat(100*float64(part)/float64(max(whole, part, 1)), 'f', 1, 64) + "%"
}
