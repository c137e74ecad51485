package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
	"dormouse/internal/util/msgcode"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// restored backs the pair up, restores it, and returns a reader of the new data.
func (p *pair) restored(t *testing.T, o RestoreOptions) (get func(ids.Shard, wire.Class, []byte) []byte, counts Restored) {
	o.Dir, o.Ring, o.Now = t.TempDir(), testRing, time.Now()
	counts = must(Restore(t.Context(), p.backup(t), o))
	s := must(store.Open(store.Options{Dir: o.Dir, BallastBytes: -1}))
	t.Cleanup(func() { check(s.Close()) })
	return func(shard ids.Shard, class wire.Class, key []byte) []byte {
		value, _, err := s.Get(shard, class, key, nil)
		return must(value, err)
	}, counts
}

// backupLevels are the levels of a backup that a restore migrates, and of one that it does not. Both get the same adjustments.
var backupLevels = []format.Level{format.OldestOpened, format.LowestInForce}

const device ids.Endpoint = 5 // in shard 0

var deviceKey = wire.EndpointKey(device)

func TestRestoredOperations(t *testing.T) {
	cases := []struct {
		operations.Operation
		fails bool
	}{
		{operations.Operation{Endpoint: device, Text: "read /3/0\ndiscover /3"}, false},
		{operations.Operation{Endpoint: device, Text: "read /3/0\nwrite /1/0/1 60"}, true},
		{operations.Operation{Endpoint: device, Text: "execute /3/0/5"}, true},
		{operations.Operation{Endpoint: device, Text: "execute /3/0/4", Retry: true}, false},
		{operations.Operation{Endpoint: device, Text: "read /3/0\ndelete /19/0"}, true},
		{operations.Operation{Endpoint: device, Text: "execute /3/0/4\nread /3/0", Line: 1}, false},
		{operations.Operation{Endpoint: device, Text: `swupdate [{"name":"agent","action":"delete"}]`}, true},
		{operations.Operation{Endpoint: device, Text: "read /3/0/3\nfwupdate meter;2.0;/inventory/binaries/7"}, true},
		{operations.Operation{Endpoint: device, Text: "write /5/0/1 coap://127.0.0.1/image"}, true},
		{operations.Operation{Endpoint: device, Text: "cwrite /1/0/1 60 /9/0/3 coap://127.0.0.1/image"}, true},
		{operations.Operation{Endpoint: device, Text: "writeb /31000/0/0 01"}, true},
		{operations.Operation{Endpoint: device, Text: "verbofalaterrelease /3"}, true},
		{operations.Operation{Endpoint: device + 1, Text: "read /3/0"}, true}, // of an agent
		{operations.Operation{Endpoint: device + 1, Text: "execute /3/0/4", Retry: true}, false},
	}
	p := newPair(t)
	p.put(0, wire.ClassContact, deviceKey, (&endpoint.Contact{Active: 12}).Append(nil))
	for i, c := range cases {
		c.ID, c.Status = ids.Operation(i), operations.Pending
		p.put(0, wire.ClassOperation, wire.OperationKey(c.ID), c.Append(nil))
		p.put(0, wire.ClassActive, wire.DeviceOperationKey(c.Endpoint, c.ID), nil)
	}
	for rerun, active := range map[bool]uint32{false: 3, true: 12} {
		get, _ := p.restored(t, RestoreOptions{RerunOperations: rerun})
		for i, c := range cases {
			op := must(operations.Parse(get(0, wire.ClassOperation, wire.OperationKey(ids.Operation(i)))))
			if op.Status.Ended() != (c.fails && !rerun) || op.Status.Ended() != (op.Code() == msgcode.AnswerUnknown) {
				t.Errorf("rerun %t: %q is %s, with the code %q", rerun, c.Text, op.Status, op.Code())
			}
		}
		var c endpoint.Contact
		if check(c.Parse(get(0, wire.ClassContact, deviceKey))); c.Active != active {
			t.Errorf("rerun %t: the device counts %d operations; want %d", rerun, c.Active, active)
		}
	}
}

func TestRestoredConnectorJobs(t *testing.T) {
	cases := []struct {
		job   connector.Job
		text  string
		fails bool
	}{
		{connector.Job{Kind: connector.Shell}, "help\nmigrateLwm2mDevices", false},
		{connector.Job{Kind: connector.Shell}, "help\ncleanupClusterTenantObjectsForEndpoint meter", true},
		{connector.Job{Kind: connector.Shell, Command: 1}, "cleanupClusterTenantObjectsForEndpoint meter\nhelp", false},
		{connector.Job{Kind: connector.Shell}, "invalidateRegistrationsForEndpoint meter", true},
		{connector.Job{Kind: connector.Register, Form: connector.CSV}, "", true},
		{connector.Job{Kind: connector.Update, Form: connector.CSV}, "", true},
		{connector.Job{Kind: connector.Remove, Form: connector.CSV}, "", true},
	}
	p := newPair(t)
	for i, c := range cases {
		op := operations.Operation{ID: ids.Operation(i), Status: operations.Pending, Text: c.text}
		c.job.State = connector.Waiting
		p.put(0, wire.ClassOperation, wire.OperationKey(op.ID), op.Append(nil))
		p.put(0, wire.ClassJob, wire.OperationKey(op.ID), c.job.Append(nil))
		p.put(0, wire.ClassPiece, connector.FileKey(op.ID, 0), []byte("keys"))
	}
	for _, rerun := range []bool{false, true} {
		get, _ := p.restored(t, RestoreOptions{RerunOperations: rerun})
		for i, c := range cases {
			id, fails := ids.Operation(i), c.fails && !rerun
			op, job := must(operations.Parse(get(0, wire.ClassOperation, wire.OperationKey(id)))), must(connector.ParseJob(get(0, wire.ClassJob, wire.OperationKey(id))))
			hasFile := len(get(0, wire.ClassPiece, connector.FileKey(id, 0))) > 0
			if (op.Status == operations.Failed) != fails || (job.State == connector.Ended) != fails || hasFile == fails {
				t.Errorf("rerun %t: %+v is %s, its job has the state %d, and its file is kept: %t", rerun, c, op.Status, job.State, hasFile)
			}
		}
	}
}

// Its endpoint then reports what the restore has done to its operations.
func TestRestoredParticipantGetsATimer(t *testing.T) {
	p := newPair(t)
	p.put(0, wire.ClassContact, deviceKey, (&endpoint.Contact{Campaigns: true}).Append(nil))
	o := RestoreOptions{Dir: t.TempDir(), Ring: testRing, Now: time.Now()}
	must(Restore(t.Context(), p.backup(t), o))
	s := must(store.Open(store.Options{Dir: o.Dir, BallastBytes: -1}))
	defer s.Close()
	var c endpoint.Contact
	record, _, err := s.Get(0, wire.ClassContact, deviceKey, nil)
	check(c.Parse(must(record, err)))
	if _, armed, err := s.Get(0, wire.ClassTimer, wire.TimerKey(o.Now, device), nil); !armed || c.Timer != o.Now.UnixMilli() {
		t.Errorf("the contact names the timer %d; it is stored: %t, %v", c.Timer, armed, err)
	}
}

// TestDeviceBetweenTwoMoments has a key and a session, but its claim and its signpost were
// written after the snapshot of their shard.
func TestDeviceBetweenTwoMoments(t *testing.T) {
	p := newPair(t)
	cid, identity := p.store.Key().NewCID(1, 42), p.store.Key().Identity([]byte("identity"))
	s := session.Session{Secrets: dtlsrec.Secrets{Suite: 0xc0a8, KeyBlock: make([]byte, 40)}, Local: cid, HasLocal: true}
	before := endpoint.Contact{Secured: true, Session: s.AppendState(nil),
		Secret: testRing.Seal(nil, s.AppendSecret(nil), nodeenv.SealPlace(wire.ClassContact, deviceKey))}
	p.put(0, wire.ClassContact, deviceKey, before.Append(nil))
	p.put(0, wire.ClassCredentials, deviceKey, (&endpoint.Credentials{Endpoint: "name", Identity: "identity", Key: []byte("k")}).Append(nil))
	p.put(0, wire.ClassSideSessions, deviceKey, []byte("of a download"))

	for _, dropped := range []bool{false, true} {
		get, counts := p.restored(t, RestoreOptions{DropSessions: dropped})
		var c endpoint.Contact
		check(c.Parse(get(0, wire.ClassContact, deviceKey)))
		if (c.Session == nil) != dropped || bytes.Equal(c.Session, before.Session) || !c.Secured || c.MessageID < 1<<14 {
			t.Errorf("dropped %t: %+v, %+v", dropped, c, counts)
		}
		if get(0, wire.ClassSideSessions, deviceKey) != nil {
			t.Error("the session of a download would repeat its nonces")
		}
		if signpost := get(1, wire.ClassCID, cid[:]); bytes.Equal(signpost, deviceKey) == dropped {
			t.Errorf("dropped %t: the signpost is %x", dropped, signpost)
		}
		got, err := keyring.ParseClaim(get(p.store.Shards().OfIdentity(identity), wire.ClassClaim, wire.ClaimKey(identity)))
		if got.Endpoint != "name" {
			t.Errorf("the claim is %+v, %v", got, err)
		}
	}
}

func TestARestoreTrustsNoAddressOfAnUnencryptedDevice(t *testing.T) {
	for _, level := range backupLevels {
		p := newPair(t)
		p.level = level
		before := endpoint.Contact{Registered: true, Signposted: true}
		before.Path.Peer = netip.MustParseAddrPort("192.0.2.1:5683")
		sign := wire.AddressSign(before.Path.Peer)
		p.put(0, wire.ClassContact, deviceKey, before.Append(nil))
		p.put(1, wire.ClassAddress, sign.Key(), deviceKey)

		get, _ := p.restored(t, RestoreOptions{})
		var c endpoint.Contact
		check(c.Parse(get(0, wire.ClassContact, deviceKey)))
		if !c.Registered || c.Signposted || !c.Displaced || c.Listens(time.Now(), &endpoint.Config{}) {
			t.Errorf("level %d: %+v", level, c)
		}
		if signpost := get(1, wire.ClassAddress, sign.Key()); signpost != nil {
			t.Errorf("level %d: the signpost is %x", level, signpost)
		}
	}
}

func TestRestoredSessionWithASeparateSecret(t *testing.T) {
	p := newPair(t)
	s := session.Session{Secrets: dtlsrec.Secrets{Suite: 0xc0a8, KeyBlock: make([]byte, 40)}}
	secret := testRing.Seal(nil, s.AppendSecret(nil), nodeenv.SealPlace(wire.ClassContact, deviceKey))
	before := endpoint.Contact{Secured: true, Session: s.AppendState(nil), SecretApart: true}
	p.put(0, wire.ClassContact, deviceKey, before.Append(nil))
	p.put(0, wire.ClassSecret, deviceKey, secret)

	for _, dropped := range []bool{false, true} {
		get, counts := p.restored(t, RestoreOptions{DropSessions: dropped})
		var c endpoint.Contact
		check(c.Parse(get(0, wire.ClassContact, deviceKey)))
		if (c.Session == nil) != dropped || c.SecretApart == dropped || bytes.Equal(c.Session, before.Session) {
			t.Errorf("dropped %t: %+v, %+v", dropped, c, counts)
		}
		if got := get(0, wire.ClassSecret, deviceKey); dropped && got != nil || !dropped && !bytes.Equal(got, secret) {
			t.Errorf("dropped %t: the secret is %x", dropped, got)
		}
	}
}

func TestADroppedSessionLeavesItsProof(t *testing.T) {
	const want = "proof"
	for _, level := range backupLevels {
		p := newPair(t)
		p.level = level
		s := session.Session{Secrets: dtlsrec.Secrets{Suite: dtlsrec.ECDSACCM8, KeyBlock: make([]byte, 40)}, Proof: []byte("proof")}
		before := endpoint.Contact{Secured: true, KeyPair: 1, Session: s.AppendState(nil)}
		before.Secret = testRing.Seal(nil, s.AppendSecret(nil), nodeenv.SealPlace(wire.ClassContact, deviceKey))
		p.put(0, wire.ClassContact, deviceKey, before.Append(nil))

		get, _ := p.restored(t, RestoreOptions{DropSessions: true})
		history, _ := traffic.ParseHandshakeHistory(get(0, wire.ClassHandshakes, deviceKey))
		if got := string(history.Proof()); got != want {
			t.Errorf("at level %v, the handshake history has the proof %q, want %q", level, got, want)
		}
	}
}

// A backup has no rows. Each reader gets one gap, also if its cursor is ahead of the new clock.
func TestRestoredReadersGetAGap(t *testing.T) {
	p := newPair(t)
	var b wire.Batch
	readers := []changelog.Place{
		{Reader: changelog.Reader{Tenant: "a", ID: 1}, Kinds: changelog.Alarms, Cursor: changelog.Behind(5)},
		{Reader: changelog.Reader{Tenant: "b", ID: 1}, Kinds: changelog.Events, Cursor: changelog.Behind(changelog.NumberAt(time.Now().Add(time.Minute)))},
	}
	for _, r := range readers {
		r.Put(&b)
		r.Restore(&b, time.UnixMicro(1), time.UnixMicro(1)) // rows that must not come back
	}
	check(p.store.Apply([]wire.ShardBatch{{Shard: 0, Batch: &b}}))
	o := RestoreOptions{Dir: t.TempDir(), Ring: testRing, Now: time.Now()}
	must(Restore(t.Context(), p.backup(t), o))
	s := must(store.Open(store.Options{Dir: o.Dir, BallastBytes: -1}))
	defer s.Close()
	for _, r := range readers {
		log := changelog.Log{State: s, Tenant: r.Reader.Tenant}
		page := must(log.Read(changelog.Query{After: r.Cursor, Kinds: r.Kinds}))
		want := changelog.Gap{Kinds: r.Kinds, Cause: changelog.Restored, Since: r.Cursor.Number}
		if len(page.Entries) != 1 || page.Entries[0].Gap != want || page.Next != changelog.Behind(must(log.Last()).Number) || page.Next.Number < changelog.NumberAt(o.Now) {
			t.Errorf("%+v reads %+v", r, page)
		}
	}
}

func TestRestoredRealtimeSessions(t *testing.T) {
	p := newPair(t)
	var b wire.Batch
	b.Put(wire.ClassRealtime, []byte("live"), fmt.Appendf(nil, "\x01"+`{"seen":%d,"channels":["/events/*"]}`, time.Now().UnixMilli()))
	b.Put(wire.ClassRealtime, []byte("ended"), []byte("\x01"+`{"seen":1}`))
	check(p.store.Apply([]wire.ShardBatch{{Shard: 0, Batch: &b}}))
	get, _ := p.restored(t, RestoreOptions{})
	live, ended := get(0, wire.ClassRealtime, []byte("live")), get(0, wire.ClassRealtime, []byte("ended"))
	if !bytes.Contains(live, []byte("/events/*")) || len(ended) > 0 {
		t.Errorf("the sessions are %q and %q", live, ended)
	}
}

func TestFailedRestoreLeavesTheDirectory(t *testing.T) {
	p, dir := newPair(t), t.TempDir()
	check(os.WriteFile(filepath.Join(dir, "seal.key"), nil, 0o600))
	fails := func(ctx context.Context, now time.Time, want string) {
		t.Helper()
		before := len(must(os.ReadDir(dir)))
		_, err := Restore(ctx, p.backup(t), RestoreOptions{Dir: dir, Ring: testRing, Now: now})
		if left := must(os.ReadDir(dir)); err == nil || !strings.Contains(err.Error(), want) || len(left) != before {
			t.Errorf("%v, and left are %v; want %q", err, left, want)
		}
	}
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	p.put(0, wire.ClassContact, deviceKey, []byte("no contact"))
	fails(interrupted, time.Now(), "canceled")
	fails(t.Context(), time.Now(), "record of class h with key 0000000000000005 in shard 0")
	fails(t.Context(), time.Now().Add(-time.Hour), "is earlier than the time of the backup")
	must(claimTarget(dir))
	fails(t.Context(), time.Now(), "is running or was killed")
	p.level = 200
	fails(t.Context(), time.Now(), "with the release that created it")
}

func TestRestoredBulkOperations(t *testing.T) {
	cases := []struct {
		start, prototype string
		planned          int
		stops            bool
	}{
		{"2026", `{"c8y_Command":{"text":"execute /3/0/5"}}`, 3, true},
		{"2026", `{"c8y_Command":{"text":"fwupdate meter;2.0;/inventory/binaries/7"}}`, 3, true},
		{"2026", `{"c8y_Restart":{}}`, 3, true},
		{"2026", `{"c8y_SoftwareUpdate":[{"name":"agent","action":"delete"}]}`, 3, true},
		{"2026", `{"c8y_Command":{"text":"write /5/0/1 coap://127.0.0.1/image"}}`, 3, true},
		{"2026", `{"c8y_Restart":{},"Retry":true}`, 3, true}, // an ordinary fragment, because names are case-sensitive
		{"2026", `{"c8y_Restart":{},"retry":true}`, 3, false},
		{"2026", `{"c8y_Command":{"text":"read /3/0"}}`, 3, false},
		{"2026", `{"c8y_Restart":{}}`, 0, false},
		{"2026", `{"c8y_Command":{"text":"write /1/0/1 60"}}`, 3, true},
		{"2126", `{"c8y_Restart":{}}`, 3, true}, // it may have been cancelled
		{"2126", `{"c8y_Command":{"text":"read /3/0"}}`, 3, false},
	}
	p := newPair(t)
	key := func(i int) []byte { return wire.BulkKey(wire.BulkJob, "", int64(i)) }
	for i, c := range cases {
		p.put(0, wire.ClassBulk, key(i), fmt.Appendf([]byte{1, 0},
			`{"start":"%s-01-01T00:00:00Z","prototype":%s,"selected":true,"counts":{"of":[%d,1]}}`, c.start, c.prototype, c.planned))
	}
	get, _ := p.restored(t, RestoreOptions{})
	for i, c := range cases {
		if got := get(0, wire.ClassBulk, key(i)); bytes.Contains(got, []byte(`"stop":"failed"`)) != c.stops {
			t.Errorf("%+v is restored as %q", c, got)
		}
	}
}

// No node requires the key that one device's secret lies under.
func TestBackupNamesTheKeysOfItsRecords(t *testing.T) {
	key := bytes.Repeat([]byte{1}, seal.KeySize)
	p, other, both := newPair(t), must(seal.New(key)), must(seal.New(make([]byte, seal.KeySize), key))
	c := endpoint.Credentials{Endpoint: "name", Identity: "identity", Key: other.Seal(nil, []byte("psk"), nil)}
	p.put(0, wire.ClassCredentials, deviceKey, c.Append(nil))
	b := p.backup(t)
	if !slices.Equal(b.Keys, both.Keys()) {
		t.Errorf("the backup names %v, want %v", b.Keys, both.Keys())
	}
	for _, named := range [][]string{b.Keys, testRing.Keys()} { // an earlier release names too few
		b.Keys = named
		o := RestoreOptions{Dir: t.TempDir(), Ring: testRing, Now: time.Now()}
		_, err := Restore(t.Context(), b, o)
		for _, err := range []error{err, DryRun(t.Context(), b, o)} {
			if !errors.Is(err, archive.ErrKey) || !strings.Contains(err.Error(), other.First()) {
				t.Errorf("named %v: %v", named, err)
			}
		}
		o.Ring = both
		check(DryRun(t.Context(), b, o))
	}
	if _, counts := p.restored(t, RestoreOptions{IgnoreMissingKeys: true}); counts.MissingKey != other.First() {
		t.Errorf("the restore reports %+v", counts)
	}
}

// The leader changes over to another key between the list of a shard and its chunk.
func TestBackupDuringASwitchOfKeys(t *testing.T) {
	p, both := newPair(t), must(seal.New(bytes.Repeat([]byte{1}, seal.KeySize), make([]byte, seal.KeySize)))
	p.put(0, wire.ClassContact, deviceKey, new(endpoint.Contact).Append(nil))
	p.leader.o.Ring = testRing.Clone()
	p.onCall = func(c call) error {
		if c.Step == stepRead {
			p.leader.o.Ring.Replace(both)
		}
		return nil
	}
	b := p.backup(t)
	if err := DryRun(t.Context(), b, RestoreOptions{Ring: both, Now: time.Now()}); err != nil || !slices.Equal(b.Keys, both.Keys()) {
		t.Errorf("it names %v: %v", b.Keys, err)
	}
}

// An update that has not reached its installation may have been cancelled, so it fails at every level.
func TestRestoreFailsAnUpdateAndDoubtsObservations(t *testing.T) {
	for _, level := range backupLevels {
		p := newPair(t)
		p.level = level
		op := operations.Operation{ID: 1, Endpoint: device, Status: operations.Pending, Text: "fwupdate meter;2.0;/inventory/binaries/7"}
		job := firmware.Job{Holder: firmware.Holder{Endpoint: device, Operation: op.ID}, Package: firmware.Package{Version: "2.0"}}
		job.Handle(time.Now(), nil, firmware.MayHaveRun{Version: "1.0"}) // so it knows the device's version
		before := endpoint.Contact{Registered: true, Active: 1, Updating: true, Marks: []observe.Mark{{At: time.Unix(1000, 0)}}}
		p.put(0, wire.ClassContact, deviceKey, before.Append(nil))
		p.put(0, wire.ClassFirmware, deviceKey, job.Append(nil))
		p.put(0, wire.ClassOperation, wire.OperationKey(op.ID), op.Append(nil))
		p.put(0, wire.ClassActive, wire.DeviceOperationKey(device, op.ID), nil)

		get, counts := p.restored(t, RestoreOptions{})
		var c endpoint.Contact
		check(c.Parse(get(0, wire.ClassContact, deviceKey)))
		if counts.OperationsFailed != 1 || !c.Marks[0].Renewal.IsSuspected(time.Time{}) {
			t.Errorf("level %d: %+v, %+v", level, counts, c)
		}
	}
}
