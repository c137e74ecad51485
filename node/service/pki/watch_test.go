package pki_test

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"log/slog"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// These tests of Watch use real sessions.

const oneDay = 24 * time.Hour

// watched is a world with a pki.Watch, and the alarms of acme.
type watched struct {
	*world
	watch *pki.Watch

	mu     sync.Mutex
	alarms []platform.Alarm
	scans  int
	lost   bool // shard 0 cannot be read
}

func newWatched(t *testing.T, estValidity time.Duration) *watched {
	w, logger := &watched{world: newWorld(t)}, slog.New(slog.DiscardHandler)
	door := owner.NewDoor(owner.Options{Env: w.node.Env, Logger: logger})
	w.watch = pki.NewWatch(pki.WatchOptions{
		Door: door, Local: countedState{w.options.State, w}, State: w.options.State, Trust: w.Service, ESTValidity: estValidity, Logger: logger,
		Servers: func() (pki.ServerSet, error) { return nil, nil }, Tenants: func() ([]string, error) { return []string{"acme"}, nil },
		Alarms: func(string) pki.WatchAlarms { return w },
	})
	door.Open(w.node, w.watch)
	return w
}

type countedState struct {
	wire.Reader
	w *watched
}

func (s countedState) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	if s.w.scans++; s.w.lost && shard == 0 {
		return errDisk
	}
	return s.Reader.Scan(shard, class, from, to, reverse, f)
}

func (w *watched) Alarms(_ context.Context, f api.AlarmFilter, _ api.Page) (list api.List[platform.Alarm], _ error) {
	list.Items = slices.DeleteFunc(slices.Clone(w.alarms), func(a platform.Alarm) bool { return !slices.Contains(f.Statuses, a.Status) })
	return list, nil
}

func (w *watched) CreateAlarm(_ context.Context, a platform.Alarm) (platform.Alarm, error) {
	a.ID = strconv.Itoa(len(w.alarms))
	w.alarms = append(w.alarms, a)
	return a, nil
}

func (w *watched) UpdateAlarm(_ context.Context, id string, c platform.AlarmChange) (platform.Alarm, error) {
	i, err := strconv.Atoi(id)
	a := &w.alarms[i]
	if a.Status, a.Severity = cmp.Or(c.Status, a.Status), cmp.Or(c.Severity, a.Severity); c.Text != nil {
		a.Text = *c.Text
	}
	return *a, err
}

// runMinute lets the watch run for less than a minute.
func (w *watched) runMinute() {
	ctx, cancel := context.WithTimeout(w.Context(), 59*time.Second)
	defer cancel()
	w.watch.Run(ctx)
}

// wantAlarm checks that one alarm was ever raised, and what it is now.
func (w *watched) wantAlarm(status series.Status, severity series.Severity, text string) {
	w.Helper()
	w.runMinute()
	if len(w.alarms) != 1 || w.alarms[0].Status != status || w.alarms[0].Severity != severity || !strings.Contains(w.alarms[0].Text, text) {
		w.Fatalf("got %+v, want one that is %v and %v with %q", w.alarms, status, severity, text)
	}
}

func (w *watched) join(tenant string, c *pair) {
	w.register(tenant, c.Subject.CommonName, "X509", nil)
	w.connect(atServer, chain(c))
}

func (w *watched) wantUsage(tenant string, ca *pair, want string) {
	w.Helper()
	<-time.After(time.Second) // the last count is used no longer
	u, err := w.watch.Usage(w.Context(), tenant)
	w.must(err)
	got := fmt.Sprintf("%d devices, %d ending", u.Devices(fingerprint(ca)), u.Ending)
	for _, d := range u.EndingDevices {
		got += " " + d.Endpoint
	}
	if got != want || u.MissingShards != 0 {
		w.Errorf("%s has %s and %d missing shards, want %s", tenant, got, u.MissingShards, want)
	}
}

func longLived() pkitest.Option { return validity(-time.Hour, 3650*oneDay) }

func TestUsageCountsEachTenantsSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newWatched(t, 365*oneDay), pkitest.NewCA("Root", nil, longLived())
		if w.runMinute(); w.scans != 0 {
			t.Errorf("%d scans for a tenant without a CA", w.scans)
		}
		w.trust("acme", root)
		w.trust("evil", root)
		late, soon := root.Issue("late", validity(-time.Hour, 50*oneDay)), root.Issue("soon", validity(-time.Hour, 20*oneDay))
		for _, c := range []*pair{root.Issue("far", longLived()), late, soon} {
			w.join("acme", c)
		}
		w.join("evil", root.Issue("theirs", validity(-time.Hour, oneDay)))
		w.wantUsage("acme", root, "3 devices, 2 ending soon late")
		w.wantUsage("evil", root, "1 devices, 1 ending theirs")
		if s, err := w.watch.Session("acme", w.id("soon").Object()); err != nil || s.CA != "Root" || !s.EndsSoon || !s.NotAfter.Equal(soon.NotAfter) {
			t.Errorf("the session is %+v, %v", s, err)
		}
		w.wantAlarm(series.Active, series.Major, "2 devices")

		w.revoke("acme", soon)
		w.wantAlarm(series.Active, series.Warning, "1 device")
		w.move("late", "evil")
		w.wantUsage("acme", root, "1 devices, 0 ending")

		w.lost = true
		<-time.After(time.Second)
		if u, err := w.watch.Usage(t.Context(), "acme"); err != nil || u.MissingShards != 1 {
			t.Errorf("with a lost shard: %+v, %v", u, err)
		}
		w.wantAlarm(series.Active, series.Warning, "1 device")
		w.lost = false
		w.wantAlarm(series.Cleared, series.Warning, "")
	})
}

func TestAlarmOfACARisesAndClears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newWatched(t, 365*oneDay), pkitest.NewCA("Root", nil, validity(-time.Hour, 80*oneDay))
		w.trust("acme", root, pkitest.NewCA("Far", nil, longLived()))
		w.wantAlarm(series.Active, series.Warning, `"Root" expires on`)
		w.alarms[0].Status = series.Acknowledged
		w.wantAlarm(series.Acknowledged, series.Warning, "")
		<-time.After(60 * oneDay)
		w.wantAlarm(series.Active, series.Major, "")
		<-time.After(21 * oneDay)
		w.wantAlarm(series.Active, series.Critical, "expired on")
		w.disable("acme", root)
		w.wantAlarm(series.Cleared, series.Critical, "")
	})
}

func TestADeviceUnderTheOwnCAHasTimeToRenew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, key := newWatched(t, 10*time.Hour), pkitest.NewCA("meter", nil)
		own, _, err := w.EnsureOwnCA(t.Context(), "acme")
		w.must(err)
		c, err := own.Issue(x509.Certificate{SerialNumber: big.NewInt(7), Subject: key.Subject, NotBefore: time.Now(), NotAfter: time.Now().Add(10 * time.Hour)}, key.PublicKey, time.Now())
		w.must(err)
		w.register("acme", "meter", "EST", nil)
		w.connect(atServer, chain(&pair{Certificate: c}))
		<-time.After(9 * time.Hour)
		if w.runMinute(); len(w.alarms) != 0 {
			t.Errorf("with a tenth of its life left: %+v", w.alarms)
		}
		<-time.After(45 * time.Minute)
		w.wantAlarm(series.Active, series.Critical, "1 device")
	})
}

func TestARenewalCountsFromItsBeginning(t *testing.T) {
	for _, gap := range []time.Duration{time.Second, 10 * oneDay} {
		synctest.Test(t, func(t *testing.T) {
			w, old := newWatched(t, 365*oneDay), pkitest.NewCA("Root", nil, validity(-time.Hour, 20*oneDay))
			renewed := pkitest.NewCA("Root", old, validity(20*oneDay+gap, 3650*oneDay), func(c *x509.Certificate) { c.PublicKey = old.PublicKey })
			middle, hasGap := pkitest.NewCA("Middle", old), gap > time.Second
			a, b := old.Issue("a"), middle.Issue("b")
			w.trust("acme", old, renewed, middle)
			w.register("acme", "a", "X509", nil)
			w.register("acme", "b", "X509", nil)
			direct, below := w.connect(atServer, chain(a)), w.connect(atServer, chain(b))
			w.wantUsage("acme", old, "1 devices, 0 ending")
			w.wantUsage("acme", renewed, "0 devices, 0 ending")
			end, answer := a.NotAfter, "2.01"
			if hasGap {
				end, answer = old.NotAfter, "closed: "+endpoint.WhyExpired
				w.wantAlarm(series.Active, series.Major, "Its renewed certificate is not valid before 2000-01-31")
			} else if w.runMinute(); len(w.alarms) != 0 {
				t.Errorf("without a gap: %+v", w.alarms)
			}
			<-time.After(21 * oneDay)
			if s, err := w.watch.Session("acme", w.id("a").Object()); err != nil || !s.NotAfter.Equal(end) {
				t.Errorf("the session is %+v, %v, want the end %v", s, err, end)
			}
			direct.want("a", answer)
			below.want("b", answer)
			if hasGap {
				w.want(atServer, chain(b), "expired for acme")
				w.wantAlarm(series.Active, series.Critical, "expired on")
				<-time.After(gap)
				w.wantAlarm(series.Cleared, series.Critical, "")
				w.connect(atServer, chain(a))
			}
			w.wantUsage("acme", renewed, "1 devices, 0 ending")
		})
	}
}

func TestTheAlarmOfDevicesMentionsIntermediateCAs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newWatched(t, 365*oneDay), pkitest.NewCA("Root", nil)
		middle := pkitest.NewCA("Middle", root, validity(-time.Hour, 20*oneDay))
		w.trust("acme", root)
		w.register("acme", "a", "X509", nil)
		w.connect(atServer, chain(middle.Issue("a"), middle))
		w.wantAlarm(series.Active, series.Major, "1 device has a certificate or an intermediate CA that expires on 2000-01-21")
	})
}
