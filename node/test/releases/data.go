package releases

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/node/app/apptest"
)

// Data describes what a release has stored. The fixtures contain it as JSON, so its fields must keep their names.
type Data struct {
	Level     int               // the format level at which the release wrote
	Time      time.Time         // when the responses were recorded
	Origin    string            // the URL of the node that responded, with which links begin
	Features  []string          // the names of the features that were stored
	Responses []Response        // what the release returned
	Notes     map[string]string // IDs, paths and secrets that Resume needs
	Devices   map[string]Device // by endpoint name
	Left      *LeftBehind       `json:",omitempty"`

	Restored bool `json:"-"` // the node that is compared was restored from a backup
}

// feature is one kind of data.
type feature struct {
	name   string
	since  int // the first format level that can store it
	store  func(*visit)
	resume func(*visit) // checks that it still works; nil if the responses say everything
}

// features lists all kinds of data in the order in which they are stored. Add an entry when a release stores a new kind.
var features = []feature{
	{"users", 1, (*visit).storeUsers, (*visit).resumeUsers},
	{"devices", 1, (*visit).storeDevices, (*visit).resumeDevices},
	{"sessions", 1, (*visit).storeSessions, (*visit).resumeSessions},
	{"inventory", 1, (*visit).storeInventory, nil},
	{"searches", 2, (*visit).storeSearches, (*visit).resumeSearches},
	{"device type", 2, (*visit).storeDeviceType, (*visit).resumeDeviceType},
	{"history", 2, (*visit).storeHistory, nil},
	{"definitions", 2, (*visit).storeDefinitions, nil},
	{"firmware update", 2, (*visit).storeFirmwareUpdate, (*visit).resumeFirmwareUpdate},
	{"alarm rule", 4, (*visit).storeAlarmRule, (*visit).resumeAlarmRule},
	{"gateway", 4, (*visit).storeGateway, (*visit).resumeGateway},
	{"software update", 4, (*visit).storeSoftwareUpdate, (*visit).resumeSoftwareUpdate},
	{"subscription", 3, (*visit).storeSubscription, (*visit).resumeSubscription},
	{"realtime session", 3, (*visit).storeRealtimeSession, (*visit).resumeRealtimeSession},
	{"campaign", 3, (*visit).storeCampaign, (*visit).resumeCampaign},
	{"left behind", 2, (*visit).storeLeftBehind, (*visit).resumeLeftBehind},
	{"water utility", 8, (*visit).storeWaterUtility, nil},
	{"schedule", 8, inWaterUtility((*visit).storeSchedule), inWaterUtility((*visit).resumeSchedule)},
	{"waking", 8, inWaterUtility((*visit).storeWaking), inWaterUtility((*visit).resumeWaking)},
	{"timeline", 8, inWaterUtility((*visit).storeTimeline), inWaterUtility((*visit).resumeTimeline)},
	{"imported readings", 8, inWaterUtility((*visit).storeImportedReadings), inWaterUtility((*visit).resumeImportedReadings)},
	{"erasure", 8, inWaterUtility((*visit).storeErasure), inWaterUtility((*visit).resumeErasure)},
	{"replacement", 8, inWaterUtility((*visit).storeReplacement), inWaterUtility((*visit).resumeReplacement)},
	{"archive", 8, inWaterUtility((*visit).storeArchive), inWaterUtility((*visit).resumeArchive)},
}

// waterUtility is the tenant of the features that format level 8 has added.
const waterUtility = "water"

func (v *visit) storeWaterUtility() { v.management().createTenant(waterUtility) }

// inWaterUtility lets a step act in the tenant waterUtility.
func inWaterUtility(step func(*visit)) func(*visit) {
	return func(v *visit) {
		inTenant := *v
		inTenant.tenant = waterUtility
		inTenant.caller = administratorOf(v.t, v.site.API, waterUtility)
		step(&inTenant)
	}
}

// visit is one call of Store or Resume. Its requests come from the administrator of a tenant, which is acme
// unless a feature chooses another one.
type visit struct {
	caller
	*Data
	tenant   string
	site     Site
	services *Services
	meter    *apptest.Device // the device that most data belongs to; only Store has it
}

// Store fills a new node or cluster with everything that a format level can store. Call Record afterwards.
func Store(t *testing.T, site Site, services *Services, level int) *Data {
	d := &Data{Level: level, Notes: map[string]string{}, Devices: map[string]Device{}}
	v := &visit{caller: caller{t, site.API}.createTenant("acme"), Data: d, tenant: "acme", site: site, services: services}
	for _, f := range features {
		if level >= f.since {
			f.store(v)
			d.Features = append(d.Features, f.name)
		}
	}
	return d
}

// Resume checks that the sessions and the waiting work of the release continue. It changes the data, so Compare no
// longer applies afterwards.
func (d *Data) Resume(t *testing.T, site Site, services *Services) {
	v := &visit{caller: administratorOf(t, site.API, "acme"), Data: d, tenant: "acme", site: site, services: services}
	for _, name := range d.Features {
		i := slices.IndexFunc(features, func(f feature) bool { return f.name == name })
		if i < 0 {
			t.Fatalf("the release stored the feature %q, which is not in the list of features", name)
		}
		if features[i].resume != nil {
			began := time.Now()
			features[i].resume(v)
			t.Logf("the feature %q works, after %v", name, time.Since(began).Round(time.Millisecond))
		}
	}
}

// watch adds resources of the visit's tenant to those that are recorded and compared.
func (v *visit) watch(paths ...string) {
	for _, path := range paths {
		v.Responses = append(v.Responses, Response{Tenant: v.tenant, Path: path})
	}
}

// watchLasting is like watch, for resources that must still be the same many years later.
func (v *visit) watchLasting(paths ...string) {
	for _, path := range paths {
		v.Responses = append(v.Responses, Response{Tenant: v.tenant, Path: path, Lasting: true})
	}
}

// management returns the administrator of all tenants.
func (v *visit) management() caller { return caller{v.t, v.site.API} }

// sourceAndTime returns the first fields of a measurement, an event or an alarm.
func (v *visit) sourceAndTime(source string, ago time.Duration) string {
	return fmt.Sprintf(`"source":{"id":%q},"time":%q`, source, v.timeIn(-ago))
}

// timeIn returns the time that the node's clock shows after a duration.
func (v *visit) timeIn(d time.Duration) string {
	return v.site.Now().Add(d).UTC().Format(time.RFC3339)
}
