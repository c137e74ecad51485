package firmware

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// packagesPage lists the packages of a repository, and the firmware versions that devices run.
type packagesPage struct {
	Repository campaignview.Repository
	Tabs       []web.Tab
	Sentence   string
	Rows       []packageRow
	Truncated  bool
	Running    runningVersions
	CanAdd     bool

	CanSeeCampaigns bool
	Campaigns       campaignview.Active
}

type packageRow struct {
	platform.FirmwarePackage
	Address string
	Latest  string
	Added   words.Moment
}

// runningVersions lists the firmware versions that most devices report.
type runningVersions struct {
	Rows  []runningVersion
	Notes []string // about the devices that no row counts
}

type runningVersion struct {
	Version, Devices, Address string
	Share                     string // share of all devices, as a CSS width
}

// maxRunningVersions limits the rows of runningVersions.
const maxRunningVersions = 12

// addPackagePermissions are the permissions that an upload of firmware or software needs.
const addPackagePermissions = access.InventoryWrite | access.BinaryWrite

// showPackages lists each package with its newest version, and the versions that devices run.
func showPackages(v *web.Visit) (web.View, error) {
	r := campaignview.RequestedRepository(v)
	all, err := campaignview.ListPackages(v, r)
	if err != nil {
		return web.View{}, err
	}
	p := packagesPage{
		Repository: r, Sentence: "No " + r.Noun + " packages yet", Truncated: all.Truncated,
		CanAdd: v.Can(addPackagePermissions),
	}
	for _, other := range campaignview.Repositories {
		p.Tabs = append(p.Tabs, web.Tab{Name: other.Title, Address: other.Address(), Here: other == r})
	}
	if r.IsFirmware() {
		census, err := fleetview.CountDevices(v, search.Search{})
		if err != nil {
			return web.View{}, err
		}
		p.Running = newRunningVersions(census, "")
	}
	p.CanSeeCampaigns = v.Can(access.OperationRead)
	p.Campaigns = campaignview.LoadActiveWithin(v, web.SidebarTimeout)
	var versions int64
	for _, one := range all.Packages {
		row := packageRow{FirmwarePackage: one, Address: r.PackageAddress(one.ID)}
		if len(one.Versions) > 0 {
			row.Latest = one.Versions[0].Version
			row.Added = v.Clock.Moment(one.Versions[0].Created)
		}
		p.Rows = append(p.Rows, row)
		versions += int64(len(one.Versions))
	}
	if len(p.Rows) > 0 {
		p.Sentence = words.Count(int64(len(p.Rows)), r.Noun+" package") + " with " + words.Count(versions, "version")
	}
	return web.View{Template: "packages", Title: r.Title, Section: "firmware", Data: p}, nil
}

// firmwareSearch returns the search for devices of a type that run a version. An empty argument
// matches all.
func firmwareSearch(deviceType, version string) (s search.Search) {
	if deviceType != "" && deviceType != "c8y_lwm2m" { // the default type fits all devices
		s.Words = append(s.Words, search.Word{Key: search.Type, Values: []search.Value{{Text: deviceType}}})
	}
	if version != "" {
		s.Words = append(s.Words, search.Word{Key: search.Firmware, Values: []search.Value{{Text: version}}})
	}
	return s
}

func firmwareSearchAddress(deviceType, version string) string {
	s := firmwareSearch(deviceType, version)
	return web.DevicesURL(s.String())
}

// newRunningVersions turns the device counts into a row for each of the commonest versions, and
// notes on the remaining devices.
func newRunningVersions(c api.Census, deviceType string) (r runningVersions) {
	counts := c.By[search.Firmware.String()]
	versions := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(b, a))
	})
	others := c.Others[search.Firmware.String()]
	unknown := c.Total - others
	for i, version := range versions {
		n := counts[version]
		unknown -= n
		if i >= maxRunningVersions {
			others += n
			continue
		}
		r.Rows = append(r.Rows, runningVersion{
			version, words.Count(n, "device"), firmwareSearchAddress(deviceType, version), meterWidth(n, c.Total),
		})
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
	r.Notes = append(r.Notes, fleetview.DescribeGaps(c.Gaps)...)
	return r
}

// meterWidth returns part divided by whole as a CSS percentage.
func meterWidth(part, whole int64) string {
	return strconv.FormatFloat(100*float64(part)/float64(max(whole, part, 1)), 'f', 1, 64) + "%"
}
