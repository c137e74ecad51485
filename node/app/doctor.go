package app

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/util/release"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/peers"
	"dormouse/node/service/dataout/subscriptions"
)

// examiner implements api.Doctor. It collects the facts about the cluster that package doctor
// evaluates.
type examiner struct{ a *App }

func (e examiner) NoteBackup(ctx context.Context, receipt api.BackupReceipt) error {
	e.a.sealKeys.NoteCopies(receipt.SealKeyCopies)
	err := e.a.sealKeys.RequireCopies(ctx)
	if err != nil {
		return err
	}
	return e.a.lastBackup.Note(ctx, receipt.Mark)
}

// Diagnose collects facts from all nodes and returns the cluster's health report. The nodes are queried
// concurrently, so any number of unresponsive nodes delay the result by at most two timeouts (nodeStatusTimeout).
func (e examiner) Diagnose(ctx context.Context) (api.Diagnosis, error) {
	cluster := e.a.cluster()
	nodes, err := cluster.Nodes(ctx)
	if err != nil {
		return api.Diagnosis{}, err
	}
	facts := doctor.Facts{Nodes: make([]doctor.Node, len(nodes))}
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() {
			asked := time.Now()
			answer := processes(e).ask(ctx, n, processRequest{Report: true})
			facts.Nodes[i] = doctor.Node{Node: n, Status: answer.NodeStatus, Report: answer.Report, SealKeys: answer.SealKeys, Asked: asked, Answered: time.Now()}
		})
	}
	asking.Go(func() { facts.Subscriptions, facts.SubscriptionsUnread = e.readSubscriptions(ctx) })
	asking.Go(func() { facts.DTLS = e.readDeviceCertificates(ctx) })
	facts.TenantsKeepingOperations = e.a.tenantsKeepingOperations()
	// A fact that cannot be read keeps its zero value, and the diagnosis reports it as not checked.
	if shards, err := cluster.Shards(ctx); err == nil {
		facts.Shards = shards
	}
	if format, err := cluster.Format(ctx); err == nil {
		facts.Format = format
	}
	facts.Backup = e.readBackup()
	asking.Wait()
	// After a recovery, read the shards again so that their state is newer than the nodes' reports.
	// Otherwise a node that became a voter in between would appear to be outdated.
	if slices.ContainsFunc(facts.Shards, func(s api.ShardGroup) bool { return s.Term >= doctor.RecoveredTerm }) {
		if shards, err := cluster.Shards(ctx); err == nil {
			facts.Shards = shards
		}
	}
	facts.Now, facts.Health = time.Now(), e.a.health()
	return doctor.Diagnose(facts), nil
}

// maxTenantsAsked is the maximum number of tenants whose subscriptions a diagnosis reads concurrently.
const maxTenantsAsked = 8

// readSubscriptions returns the status of the subscriptions of all tenants. incomplete is true if some
// subscriptions could not be read.
func (e examiner) readSubscriptions(ctx context.Context) (all []doctor.Subscription, incomplete bool) {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	tenants, err := e.a.allTenants()
	incomplete = err != nil
	var (
		asking sync.WaitGroup
		mu     sync.Mutex
		slots  = make(chan struct{}, maxTenantsAsked)
	)
	for _, stored := range tenants {
		slots <- struct{}{}
		asking.Go(func() {
			defer func() { <-slots }()
			tenant := access.Named(stored)
			list, err := e.a.subscriptions.List(ctx, tenant)
			mu.Lock()
			defer mu.Unlock()
			incomplete = incomplete || err != nil
			for _, s := range list {
				all = append(all, subscriptionFacts(tenant, &s))
			}
		})
	}
	asking.Wait()
	return all, incomplete
}

// subscriptionFacts converts the status of a subscription to the form that package doctor evaluates.
func subscriptionFacts(tenant string, subscription *subscriptions.Subscription) doctor.Subscription {
	s := subscription.Status
	facts := doctor.Subscription{
		Tenant: tenant, Name: subscription.Name, State: s.State, Reason: s.PauseReason, Warning: s.Warning, Partial: s.UnreachableShards > 0,
		Lag: time.Duration(s.Lag * float64(time.Second)), Left: time.Duration(s.HoursLeft * float64(time.Hour)),
		PausedByServer: s.State == subscriptions.Paused && !s.IsPausedByPerson(),
		Unencrypted:    subscription.Target.IsUnencryptedByDefault(),
	}
	if s.State == subscriptions.Failing && s.LastError != nil {
		facts.Reason = s.LastError.Message
	}
	return facts
}

// readBackup returns the facts about the last backup, or nil if they cannot be read.
func (e examiner) readBackup() *doctor.Backup {
	last, err := e.a.lastBackup.Time()
	if err != nil {
		return nil
	}
	token, err := e.a.lastBackup.Token()
	if err != nil {
		return nil
	}
	return &doctor.Backup{Last: last, Founded: e.foundingTime(), Token: token, WasSent: e.a.lastBackup.WasSent()}
}

// foundingTime returns the time at which the cluster created its first tenant, or the zero time if that
// cannot be read.
func (e examiner) foundingTime() time.Time {
	value, _, _ := e.a.access.System().Get(wire.ClassTenant, access.TenantKey(access.Management))
	tenant, _ := access.ParseTenant(access.Management, value)
	return tenant.Created
}

// report returns this node's contribution to the cluster's health report: its version, settings,
// certificates, Raft votes and firmware download addresses, and the count of devices whose observations have
// stopped sending notifications.
func (a *App) report() *doctor.Report {
	build := release.Current()
	r := &doctor.Report{
		Received: time.Now(),
		Program:  fmt.Sprintf("%s (commit %.12s, formats %s)", build.Version, cmp.Or(build.Revision, "unknown"), peers.DescribeLevels(a.formats.Program())),
	}
	r.ClockDifference, r.FutureDate, r.MaintenanceLags = a.clock.Difference(), a.clock.FutureDate(), a.door.MaintenanceLags()
	r.HoldsSchedules = a.env.DistrustsClock(time.Now())
	r.Settings = a.sharedSettings()
	add := func(use string, chain []*x509.Certificate, own bool) {
		for i, c := range chain {
			r.Certificates = append(r.Certificates, doctor.Certificate{Use: use, CA: i > 0, Own: own, Until: c.NotAfter})
		}
	}
	addWeb := func(use string, w *certs.Web) {
		if w != nil {
			add(use, w.Chain(), w.IsOwn())
		}
	}
	addWeb(doctor.UseHTTP, a.web)
	if c := &a.config; a.web == nil || c.HTTPCert == "" || cmp.Or(c.Downloads.Cert, c.HTTPCert) != c.HTTPCert { // otherwise downloads use the same certificate file as the API
		addWeb(doctor.UseDownloads, a.downloads.certificate)
	}
	if a.identity != nil {
		add(doctor.UseCluster, a.identity.Chain(), false)
	}
	if a.peers != nil {
		r.Doubles = a.peers.Doubles()
		for _, shard := range a.env.Shards.All() {
			if s, _ := a.engine.Status(shard); slices.Contains(s.Voters, a.self.ID) {
				r.Votes = append(r.Votes, api.ShardName(shard))
			}
		}
	}
	r.WeakKeys = a.weakKeys.List()
	a.reportOwnCertificates(r)
	devices := doctor.DeviceScan{Env: a.env, Leads: a.shell.Leads}
	r.Observations = devices.QuietObservations()
	r.StrayRecords = a.counts.strayHistory.Recent(a.totalStrayRecords())
	r.SharedSockets = a.sharedSockets.Devices(time.Now())
	r.PlainBootstraps = devices.RepeatedPlainBootstraps()
	r.FirmwareObstacles = devices.FirmwareObstacles()
	r.Downloads = a.downloads.prober.Probe()
	r.Sent = time.Now()
	return r
}
