package recovery_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/fleet"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/recovery"
	"dormouse/node/service/telemetry"
)

// world is a node on a simulated clock, on which a second passes with each step. A backup is a copy of its store.
type world struct {
	*fleettest.Node
	t      *testing.T
	data   *telemetry.Service
	backup *recovery.Source
}

func inWorld(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		n := fleettest.New(t)
		data := n.Telemetry(access.Management).(*telemetry.Service)
		n.Fleet.OnOwnerChange(data.ChangeOwner)
		test(&world{Node: n, t: t, data: data})
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *world) step(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	w.advance(time.Second)
}

// advance moves the simulated clock.
func (w *world) advance(d time.Duration) { <-time.After(d) }

func (w *world) equal(what string, got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Errorf("%s:\n got %v\nwant %v", what, got, want)
	}
}

func (w *world) id(name string) ids.Object { return w.Env.Key.Endpoint(name).Object() }

// key pads a word to the length of a pre-shared key.
func key(word string) provision.Key { return provision.NewKey(fmt.Appendf(nil, "%-16s", word)) }

func hexKey(word string) string { return fmt.Sprintf("%x", key(word).Bytes()) }

// meter returns a device with the key "first" for the LwM2M server, and with plain bootstrap.
func meter(name string) provision.Device {
	return provision.Device{Endpoint: name, Mode: provision.PSK, PSKID: name, PSKKey: key("first"), BootstrapMode: provision.NoSec, ServerURI: "coaps://example.com"}
}

func (w *world) add(d provision.Device, groups ...string) ids.Object {
	w.t.Helper()
	id, err := w.Fleet.Register(w.t.Context(), d, api.IdempotencyKey{})
	w.step(err)
	for _, path := range groups {
		w.step(w.Fleet.AddChild(w.t.Context(), w.group(path), platform.ChildAssets, id))
	}
	return id
}

func (w *world) group(path string) ids.Object { return must(w.Fleet.EnsureGroup(w.t.Context(), path)) }

func (w *world) edit(f *fleet.Fleet, name, change string) {
	w.t.Helper()
	_, err := f.ChangeRegistration(w.t.Context(), w.id(name), []byte(change))
	w.step(err)
}

func (w *world) setKey(name, word string) {
	w.t.Helper()
	w.edit(w.Fleet, name, `{"lwm2mPskKey":"`+hexKey(word)+`"}`)
}

func (w *world) remove(id ids.Object) {
	w.t.Helper()
	w.step(w.Fleet.DeleteObject(w.t.Context(), id, api.Cascade{Children: true, Force: true}))
}

// measure stores a reading of a series at a number of hours before the first day of the test.
func (w *world) measure(id ids.Object, name string, hoursAgo int, value int64) {
	at := time.Now().Truncate(24 * time.Hour).Add(-time.Duration(hoursAgo) * time.Hour)
	m := platform.Measurement{Source: id, Type: "water", Time: at, Series: []series.Series{{Fragment: "Water", Name: name, Unit: "m3"}}, Values: []series.Number{series.Int(value)}}
	must(w.data.CreateMeasurements(w.t.Context(), []platform.Measurement{m}))
}

// values returns the readings of a device, oldest first.
func (w *world) values(id ids.Object) string {
	var values []string
	for _, m := range must(w.data.Measurements(w.t.Context(), api.MeasurementFilter{Source: id, HasSource: true}, api.Page{Size: 100})).Items {
		values = append(values, m.Values[0].String())
	}
	return strings.Join(values, " ")
}

func (w *world) backUp() {
	w.backup = &recovery.Source{
		Records: w.Store.Clone(), Table: w.Env.Records, Seal: w.Env.Seal, Key: w.Env.Key, Shards: w.Env.Shards, Time: time.Now(),
	}
	w.step(nil)
}

func (w *world) job() *recovery.Job {
	return &recovery.Job{Source: w.backup, Cluster: consenting{w.Recovery}}
}

func (w *world) confirming(codes ...string) context.Context {
	return context.WithValue(w.t.Context(), consentKey{}, append(codes, recovery.ConfirmRecovery))
}

type consentKey struct{}

// consenting stands for the API's client and route, which carry the codes of a context to the request.
type consenting struct{ recovery.Cluster }

func (c consenting) Recover(ctx context.Context, r *recovery.Request) (recovery.Result, error) {
	r.Consent, _ = ctx.Value(consentKey{}).([]string)
	return c.Cluster.Recover(ctx, r)
}

var all = recovery.Selection{IsAll: true}

// run previews and runs a job, and checks that the preview has changed nothing and has foreseen the result.
func (w *world) run(j *recovery.Job, selection recovery.Selection, codes ...string) *recovery.Report {
	w.t.Helper()
	before := fmt.Sprint(w.Store.Records(wire.StateClasses...))
	preview, err := j.Preview(w.t.Context(), selection)
	w.step(err)
	if fmt.Sprint(w.Store.Records(wire.StateClasses...)) != before {
		w.t.Error("the preview has changed the store")
	}
	report, err := j.Run(w.confirming(codes...))
	w.step(err)
	w.equal("the preview", preview.Summary, report.Summary)
	return report
}

func (w *world) exists(name string) bool {
	return must(w.Recovery.RecoveryStatus(w.id(name))) != recovery.Returns
}

// describe returns the keys that a device accepts, and whether it is suspended and may bootstrap without DTLS.
func (w *world) describe(name string) string {
	r := must(w.Fleet.Registration(w.t.Context(), w.id(name)))
	var words []string
	for _, identity := range []string{r.Device.Identity(), r.Device.BootstrapIdentity()} {
		if identity != "" {
			words = append(words, w.validKeys(name, identity)...)
		}
	}
	if r.Suspended {
		words = append(words, "suspended")
	}
	if r.Device.Identity() != "" && r.Device.BootstrapMode == provision.NoSec && w.isBootstrapOpen(name) {
		words = append(words, "open")
	}
	return strings.Join(words, " ")
}

func (w *world) validKeys(name, identity string) (words []string) {
	id := w.id(name)
	place := wire.ObjectKey(id)
	record, _, _ := w.Store.Get(w.Env.Shards.OfObject(id), wire.ClassProvision, place, nil)
	p := must(endpoint.ParseProvision(record))
	d := must(p.Open(w.Env.Seal, place))
	secrets := [][]byte{d.BootstrapPSKKey.Bytes()}
	if identity == d.Identity() {
		secrets = [][]byte{w.Key(name)}
		record, _, _ = w.Store.Get(w.Env.Shards.OfObject(id), wire.ClassCredentials, place, nil)
		c := must(endpoint.ParseCredentials(record))
		for _, older := range c.Ring().Server.Older {
			secrets = append(secrets, must(c.OpenKey(w.Env.Seal, place, older)))
		}
		w.equal("the key in the configuration", d.PSKKey.Bytes(), secrets[0])
	}
	for _, secret := range secrets {
		word, isPadded := strings.CutSuffix(string(secret), "    ")
		if !isPadded {
			word = "random"
		}
		words = append(words, strings.TrimSpace(word))
	}
	return words
}

func (w *world) isBootstrapOpen(name string) (isOpen bool) {
	id := w.id(name).Endpoint()
	w.step(w.Do(w.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		e := must(endpoint.LoadFrom(s, id))
		e.Transact(endpoint.Tick{}, fx, func() { isOpen = e.IsPlainBootstrapOpen(now, time.Time{}) })
	}, nil))
	return isOpen
}

// paths returns the paths of the groups that directly contain an object.
func (w *world) paths(id ids.Object) (paths []string) {
	for _, parent := range must(w.Fleet.Object(w.t.Context(), id)).References[platform.AssetParents] {
		name := must(w.Fleet.Object(w.t.Context(), parent.ID)).Name
		above := w.paths(parent.ID)
		for _, path := range above {
			paths = append(paths, path+"/"+name)
		}
		if above == nil {
			paths = append(paths, name)
		}
	}
	slices.Sort(paths)
	return paths
}

// cutOff is a cluster whose stream of history breaks after a number of bytes.
type cutOff struct {
	recovery.Cluster
	bytes int64
}

func (c cutOff) RecoverHistory(ctx context.Context, stream io.Reader, includesExisting bool) (recovery.HistoryResult, error) {
	result, _ := c.Cluster.RecoverHistory(ctx, io.LimitReader(stream, c.bytes), includesExisting)
	return result, io.ErrUnexpectedEOF
}
