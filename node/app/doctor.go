package app

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/internal/util/release"
	"dormouse/node/api"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/peers"
	"dormouse/node/service/selections"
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
// concurrently, so any number of unresponsive nodes delay the result by at most two timeouts (doctor.StatusTimeout).
func (e examiner) Diagnose(ctx context.Context, cachedScans bool) (api.Diagnosis, error) {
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
			answer := e.a.processes.Ask(ctx, n, doctor.NodeRequest{Report: true, CachedScans: cachedScans})
			facts.Nodes[i] = doctor.Node{Node: n, Status: answer.NodeStatus, Report: answer.Report, SealKeys: answer.SealKeys, Asked: asked, Answered: time.Now()}
		})
	}
	asking.Go(func() { facts.Subscriptions, facts.SubscriptionsUnread = e.readSubscriptions(ctx) })
	asking.Go(func() { facts.Selections, facts.SelectionsUnread = e.examineSelections(ctx) })
	asking.Go(func() { facts.DTLS = e.a.certificateSources().ReadDTLS(ctx) })
	facts.TenantsKeepingOperations = e.a.tenantsKeepingOperations()
	misleading, err := e.a.schedules.Misleading()
	facts.MisleadingSchedules = misleading
	facts.SchedulesUnread = err != nil
	// A fact that cannot be read keeps its zero value, and the diagnosis reports it as not checked.
	if shards, err := cluster.Shards(ctx); err == nil {
		facts.Shards = shards
	}
	if format, err := cluster.Format(ctx); err == nil {
		facts.Format = format
	}
	facts.Backup = doctor.ReadBackup(e.a.lastBackup, e.a.access.System())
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

func (e examiner) readSubscriptions(ctx context.Context) (all []doctor.Subscription, incomplete bool) {
	ctx, cancel := context.WithTimeout(ctx, doctor.StatusTimeout)
	defer cancel()
	tenants, err := e.a.allTenants()
	all, incomplete = doctor.ReadSubscriptions(ctx, e.a.subscriptions, tenants)
	return all, incomplete || err != nil
}

func (e examiner) examineSelections(ctx context.Context) (all []selections.Finding, incomplete bool) {
	ctx, cancel := context.WithTimeout(ctx, doctor.StatusTimeout)
	defer cancel()
	tenants, err := e.a.allTenants()
	for _, tenant := range tenants {
		findings, failure := e.a.selections.Examine(ctx, tenant)
		all = append(all, findings...)
		err = cmp.Or(err, failure)
	}
	return all, err != nil
}

// report returns this node's contribution to the cluster's health report: its version, settings,
// certificates, Raft votes and firmware download addresses, and the count of devices whose observations have
// stopped sending notifications.
func (a *App) report(cachedScans bool) *doctor.Report {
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
	a.certificateSources().AddToReport(r)
	devices := a.deviceScans.Findings(doctor.DeviceScan{Env: a.env, Leads: a.shell.Leads}, cachedScans)
	r.Observations = devices.Observations
	r.StrayRecords = a.counts.strayHistory.Recent(a.totalStrayRecords())
	r.SharedSockets = a.sharedSockets.Devices(time.Now())
	r.PlainBootstraps = devices.PlainBootstraps
	r.FirmwareObstacles = devices.FirmwareObstacles
	r.Downloads = a.downloads.prober.Probe()
	r.Sent = time.Now()
	return r
}
