package lifecycletest

import (
	"encoding/binary"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// lifeCycle says how a user brings a life cycle about.
type lifeCycle struct {
	prepare func(*simulation) // what must have happened before; may be nil
	perform func(*simulation)
	// offline takes the place of perform in a life cycle that needs no running node.
	offline func(t *testing.T, w *world, table records.Table, from state) state
	// stalls names services that must not run either, because they would hide an omission or clear the records away too early.
	stalls []string
	// concerns returns the function that tells the life cycle's records from those of bystanders.
	concerns func(*world) func(record) bool
	// checkLeaks, if it is set, runs on the outcome.
	checkLeaks func(t *testing.T, o *outcome, before, after state)
}

var lifeCycles = map[records.LifeCycle]lifeCycle{
	records.Delete:   {perform: deleteSubject, concerns: subjectsObjects},
	records.Release:  {perform: releaseSubject, concerns: subjectsDevices},
	records.Takeover: {prepare: releaseSubject, perform: takeOverSubject, concerns: subjectsDevices},
	records.Move:     {perform: moveSubject, stalls: []string{alarmRulesService}, concerns: subjectsDevices, checkLeaks: checkMoveLeaks},
	records.Replace:  {prepare: addSuccessors, perform: replaceSubject, concerns: subjectAndSuccessors},
	records.Erase:    {perform: eraseSubject, concerns: subjectsPast, checkLeaks: checkErasureLeaks},
	records.Recover:  {prepare: loseDevices, perform: recoverSubject, concerns: subjectsObjects, checkLeaks: checkRecoveryLeaks},
	records.Restore:  {offline: restoreBackup, concerns: everything},
	records.RemoveTenant: {
		prepare: emptyHomeTenant, perform: removeHomeTenant, stalls: []string{campaignsService, schedulesService}, concerns: homeTenantsRecords,
	},
}

func subjectsDevices(w *world) func(record) bool { return w.populated.mentionOf(w.Subject.Devices) }

func subjectsObjects(w *world) func(record) bool {
	return w.populated.mentionOf(slices.Concat(w.Subject.Devices, w.Subject.Objects))
}

func everything(*world) func(record) bool { return func(record) bool { return true } }

func deleteSubject(s *simulation) {
	for _, d := range slices.Concat(s.Subject.direct(), s.Subject.Objects) {
		s.as(s.Subject).delete(d.object() + "?cascade=true")
	}
}

func releaseSubject(s *simulation) {
	for _, d := range s.Subject.direct() {
		s.as(s.Subject).post(platform.DevicesPath+"/"+d.Endpoint+"/release", "")
	}
}

func takeOverSubject(s *simulation) {
	for _, d := range s.Subject.direct() {
		s.as(s.Stranger).post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, d.Endpoint)
	}
}

func moveSubject(s *simulation) {
	for _, d := range s.Subject.direct() {
		s.within(homeTenant).post(d.resource("move"), `{"tenant":%q}`, otherTenant)
	}
}

// replacements returns the subject's devices that can be replaced, and their successors.
func (w *world) replacements() (old, successors []device) {
	for _, d := range w.Subject.direct() {
		if d.Role != "broken" { // it has been replaced already
			name := "successor-of-" + d.Role + "."
			old = append(old, d)
			successors = append(successors, device{Endpoint: name, ID: w.key.Endpoint(name).Object()})
		}
	}
	return old, successors
}

func addSuccessors(s *simulation) {
	_, successors := s.replacements()
	for _, d := range successors {
		s.as(s.Subject).post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, d.Endpoint)
	}
}

func replaceSubject(s *simulation) {
	old, successors := s.replacements()
	for i, d := range old {
		s.as(s.Subject).put(d.resource("replacement"), `{"device":%q}`, successors[i].Endpoint)
	}
}

func subjectAndSuccessors(w *world) func(record) bool {
	_, successors := w.replacements()
	return w.populated.mentionOf(slices.Concat(w.Subject.Devices, successors))
}

func eraseSubject(s *simulation) {
	for _, d := range s.Subject.Devices {
		s.as(s.Subject).post(d.resource(api.ErasureResource), `{"until":%q}`, timeAgo(time.Second))
	}
}

// subjectsPast concerns the subject's devices without their unfinished operations.
func subjectsPast(w *world) func(record) bool {
	isOfSubject, queued := subjectsDevices(w), w.populated.ofRow("queued operations")
	return func(r record) bool {
		return isOfSubject(r) && !slices.ContainsFunc(queued, func(q record) bool { return strings.Contains(r.key, q.key[8:]) })
	}
}

// loseDevices deletes the subject's devices. It also lets the other tenant get, erase and delete a device of the neighbour.
func loseDevices(s *simulation) {
	deleteSubject(s)
	d := s.Neighbour.device("wanderer")
	s.within(homeTenant).post(d.resource("move"), `{"tenant":%q}`, otherTenant)
	s.as(s.Stranger).post(d.resource(api.ErasureResource), `{"until":%q}`, timeAgo(time.Second))
	s.as(s.Stranger).delete(d.object())
}

func recoverSubject(s *simulation) {
	s.run("devices", "recover", s.backup, "--tenant", homeTenant, "--all", "--confirm", "recover-devices")
}

// saveBackup writes the backup from which devices are recovered and the cluster is restored.
func saveBackup(s *simulation) {
	check(s.t, os.WriteFile(s.backup, s.do(http.MethodPost, api.BackupPath, `{"have":[]}`), 0o600))
}

func restoreBackup(t *testing.T, w *world, table records.Table, from state) state {
	saved := must[*archive.Backup](t)(archive.Open(w.backup))
	defer saved.Close()
	to := state{filepath.Join(t.TempDir(), dataFolder), from.time.Add(time.Hour), from.stalled}
	o := backup.RestoreOptions{Dir: to.data, Ring: must[*seal.Ring](t)(seal.Parse(sealKey)), Now: to.time, Records: table}
	must[backup.Restored](t)(backup.Restore(t.Context(), saved, o))
	return to
}

// spareEndpoint has a key, but no device.
const spareEndpoint = homeTenant + "-spare"

// emptyHomeTenant leaves as much as a tenant without managed objects can have. The history of the subject's devices
// stays behind when the stranger takes their names.
func emptyHomeTenant(s *simulation) {
	releaseSubject(s)
	takeOverSubject(s)
	admin := s.as(s.Subject)
	check(s.t, admin.api.Provision(spareEndpoint, spareEndpoint, make([]byte, 16)))
	for _, d := range s.Neighbour.direct() {
		admin.delete(d.object() + "?cascade=true")
	}
	for _, list := range []string{platform.BinariesPath, platform.ObjectsPath} {
		for _, object := range admin.list(list, "managedObjects") {
			if !strings.Contains(string(object), "com_cumulocity_model_Agent") { // the connector device goes with its tenant
				admin.delete(list + "/" + idOf(object))
			}
		}
	}
}

func removeHomeTenant(s *simulation) { s.delete(platform.TenantsPath + "/" + homeTenant) }

// homeTenantsRecords concerns the records that name the tenant, and those that its objects had and still have.
func homeTenantsRecords(w *world) func(record) bool {
	objects := slices.Concat(w.Subject.Devices, w.Neighbour.Devices)
	for _, r := range w.populated.ofRow("managed objects") {
		if strings.Contains(r.value, homeTenant) {
			objects = append(objects, device{ID: ids.Object(binary.BigEndian.Uint64([]byte(r.key)))})
		}
	}
	spare := device{ID: w.key.Endpoint(spareEndpoint).Object()}
	isOfObject, populated := w.populated.mentionOf(objects), w.populated.byAddress()
	return func(r record) bool {
		if r.tenant != "" {
			return strings.HasPrefix(r.tenant, homeTenant) // the audit log adds suffixes
		}
		if r.class == wire.ClassDefinition { // this one has the last revision of all tenants' definitions
			return true
		}
		old, isOld := populated[r.address]
		return strings.Contains(r.text(), homeTenant) || r.key == spare.key() || isOld && old.value == r.value && isOfObject(r)
	}
}
