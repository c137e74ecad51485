package doctor

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/cluster/stream"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ops/sealkeys"
)

var now = time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

// healthy is a cluster of the named nodes, asked at the first. The first three have all of four shards.
func healthy(names ...string) Facts {
	f := Facts{Now: now, Format: api.Format{Level: 3}, Backup: &Backup{Last: now.Add(-day), Founded: now.Add(-90 * day), Token: &access.Token{Expires: now.Add(14*day + time.Second)}}}
	for i, name := range names {
		f.Nodes = append(f.Nodes, Node{
			Node: api.Node{Name: name, ID: "id-" + name, Address: fmt.Sprintf("192.0.2.%d:7946", i+1), State: "up", Replicas: 3, Self: i == 0, Formats: "1-3"},
			Status: api.NodeStatus{
				Conditions:  []api.Condition{{Name: "disk", Ready: true}, {Name: "cluster", Ready: true}},
				Load:        api.NodeLoad{Time: now, Free: int64(i+5) * 1e9},
				WaitingRoom: &api.WaitingRoom{},
			},
			Report: &Report{
				Received: now, Sent: now, Program: "0.3.0", Settings: map[string]string{"public-host": "h"}, Certificates: []Certificate{{Use: UseCluster, Until: now.Add(100 * day)}},
				Downloads: Downloads{Offers: []Offer{{Scheme: "coap"}}},
			},
			SealKeys: sealKeys("old", "old", "old"), Asked: now, Answered: now,
		})
	}
	holders := names[:min(3, len(names))]
	for _, shard := range []string{"system", "0", "1", "2"} {
		f.Shards = append(f.Shards, api.ShardGroup{Shard: shard, Leader: names[0], Voters: holders, Wanted: holders})
	}
	f.Shards[0].Wanted = nil
	return f
}

func sealKeys(first, given, required string) *sealkeys.Keys {
	return &sealkeys.Keys{First: first, Given: strings.Fields(given), Required: strings.Fields(required)}
}

func silence(n *Node) {
	n.Status, n.Report, n.SealKeys = api.NodeStatus{Missing: "No answer."}, nil, nil
}
func stop(n *Node) { silence(n); n.State = "down" }
func setClock(n *Node, by time.Duration) {
	n.Report.Received, n.Report.Sent = now.Add(by), now.Add(by)
}

// offer gives all nodes one offer of downloads.
func offer(local bool, o Offer) func(*Facts) {
	return func(f *Facts) {
		for _, n := range f.Nodes {
			n.Report.Downloads = Downloads{LocalDevices: local, Offers: []Offer{o}}
		}
	}
}

func TestDiagnose(t *testing.T) {
	const ofReports = "clocks certificates upgrade settings downloads"
	const ofDown = "shards nodes disks " + ofReports
	for name, tc := range map[string]struct {
		change func(*Facts)
		want   []string // of each finding: severity and code, then parts of its words, divided by |
		notOK  string   // the topics that must not be called well
	}{
		"well": {change: func(*Facts) {}},
		"a fresh single node": {notOK: "settings", change: func(f *Facts) {
			*f = healthy("a")
			f.Nodes[0].State, f.Backup = "alone", &Backup{Founded: now.Add(-time.Hour)}
		}},
		"one down": {func(f *Facts) { stop(&f.Nodes[2]) }, []string{
			"fault node_down|Node c is down|--join 192.0.2.1:7946 --replace|members remove c", "unchecked not_asked|of node c",
			"warning short_of_copies|3 of 3 shards and the system group have an unavailable replica on node c."}, ofDown},
		"two down": {func(f *Facts) { stop(&f.Nodes[1]); stop(&f.Nodes[2]); f.Nodes[0].Status.Conditions[1].Ready = false }, []string{
			"fault no_majority|3 of 3 shards and the system group have|nodes b and c are missing|unsafe-recover all --i-accept-data-loss",
			"fault node_down|Nodes b and c are down", "unchecked not_asked|nodes b and c"}, ofDown},
		"two that reject connections": {func(f *Facts) {
			for i := 1; i <= 2; i++ {
				stop(&f.Nodes[i])
				f.Nodes[i].Finding = api.Finding{Code: api.FindingUnreachable, Sentence: "It rejects connections.", Cure: "Check it."}
			}
		}, []string{"fault no_majority|although nodes b and c are running|No data has been lost", "fault unreachable", "unchecked not_asked"}, ofDown},
		"a lost shard of which the asking node has no copy": {func(f *Facts) {
			*f = healthy("a", "b", "c", "d", "e")
			stop(&f.Nodes[3])
			stop(&f.Nodes[4])
			f.Shards[1] = api.ShardGroup{Shard: "0", Wanted: []string{"c", "d", "e"}}
		}, []string{"fault no_majority|1 of 3 shards has lost the majority of its replicas|d and e", "fault node_down|Start or reconnect each", "unchecked not_asked"}, ofDown},
		"after unsafe-recover": {func(f *Facts) {
			stop(&f.Nodes[1])
			stop(&f.Nodes[2])
			for i := range f.Shards {
				f.Shards[i].Voters = []string{"a"}
			}
		}, []string{"fault node_down|never start a lost node with its old data|members remove NODE", "unchecked not_asked", "warning short_of_copies|3 of 3 shards have an unavailable replica"}, ofDown},
		"being repaired": {func(f *Facts) { stop(&f.Nodes[2]); f.Nodes[2].Repair.State = api.RepairRunning },
			[]string{"fault node_down", "unchecked not_asked", "warning short_of_copies", "warning repairing|replicas of node c are being rebuilt"}, ofDown},
		"a blocked repair": {func(f *Facts) {
			stop(&f.Nodes[2])
			f.Nodes[2].Repair = api.Repair{State: api.RepairBlocked, Obstacle: api.Finding{Code: api.FindingRepairNoSpace, Sentence: "No space.", Cure: "Add some."}}
		}, []string{"fault node_down", "unchecked not_asked", "warning short_of_copies", "warning repair_no_space|node c cannot all be rebuilt. No space.|Add some."}, ofDown},
		"repaired, which is not the same as drained": {func(f *Facts) {
			*f = healthy("a", "b", "c", "d")
			stop(&f.Nodes[3])
			f.Nodes[3].Replicas, f.Nodes[3].Repair.State = 0, api.RepairDone
		}, []string{"fault node_down|have been rebuilt|Start or reconnect", "unchecked not_asked"}, ofDown},
		"one hangs": {func(f *Facts) { silence(&f.Nodes[1]) }, []string{"fault node_silent|Node b appears to be running, but does not respond", "unchecked not_asked"}, ofDown},
		"an election": {func(f *Facts) { f.Shards[0].Leader, f.Nodes[1].Status.Conditions[1].Ready = "", false },
			[]string{"fault no_leader|The system group, which stores users and settings, has no leader and serves"}, "shards nodes"},
		"a node sees what the others do not": {func(f *Facts) {
			f.Nodes[1].Status.Conditions[1] = api.Condition{Name: "cluster", Detail: "nobody is known to lead shard 1"}
		}, []string{"fault not_ready|Node b is not ready: nobody is known to lead shard 1."}, "nodes"},
		"catching up": {func(f *Facts) {
			f.Shards[1].Behind, f.Shards[2].Voters = []string{"c"}, []string{"a", "b"}
			f.Nodes[2].Status.Conditions[1] = api.Condition{Name: "cluster", Finding: api.Finding{Code: api.FindingCopying, Cure: "Wait."}}
		}, []string{"warning copies_behind|2 of 3 shards have a replica on node c that is still catching up", "warning copying|Node c is still catching up"}, "shards nodes"},
		"shards unknown": {func(f *Facts) { f.Shards = nil }, []string{"unchecked not_asked|The shards were not checked"}, "shards"},
		"drained and stopped": {func(f *Facts) { *f = healthy("a", "b", "c", "d"); stop(&f.Nodes[3]); f.Nodes[3].Replicas = 0 },
			[]string{"warning drained|members remove d"}, "nodes"},
		"draining": {func(f *Facts) { f.Nodes[2].State = "draining" }, []string{"warning draining|dormouse drain c --wait"}, "nodes"},
		"nodes of another cluster": {func(f *Facts) {
			for _, name := range []string{"x", "y"} {
				finding := api.Finding{Code: api.FindingForeignNode, Sentence: "Node " + name + " is foreign.", Cure: "Stop it."}
				f.Nodes = append(f.Nodes, Node{Node: api.Node{Name: name, State: "foreign", Finding: finding}})
			}
		}, []string{"fault foreign_node|Nodes x and y are not participating|Node x is foreign.|Stop it."}, "nodes"},
		"asked at a removed node": {func(f *Facts) { f.Nodes[0].Self = false }, []string{"fault removed_node|is not a member"}, "nodes"},
		"a name twice": {func(f *Facts) {
			for _, n := range f.Nodes[1:] {
				n.Report.Doubles = []api.Node{{Name: "b", ID: "other", Address: "192.0.2.9:7946", State: "joining"}}
			}
		}, []string{"fault doubled_name|Two nodes have the name b|Stop the node at 192.0.2.9:7946"}, "nodes"},
		"a member at a new address": {change: func(f *Facts) { f.Nodes[0].Report.Doubles = []api.Node{f.Nodes[1].Node} }},
		"a copied disk": {func(f *Facts) {
			f.Nodes[0].Report.Doubles = []api.Node{{Name: "x", ID: "id-b", Address: "192.0.2.9:7946"}}
		}, []string{"fault doubled_name|b at 192.0.2.2:7946, and x at 192.0.2.9:7946|Stop the copy"}, "nodes"},
		"old nodes after unsafe-recover": {func(f *Facts) {
			f.Shards[1].Term, f.Shards[1].Voters, f.Shards[1].Learners = 1003, []string{"a"}, []string{"b", "c"}
			f.Nodes[1].Report.Votes, f.Nodes[2].Report.Votes = []string{"0"}, []string{"0"}
		}, []string{"fault outdated_data|Nodes b and c are running with data from before unsafe-recover|--replace", "warning short_of_copies"}, "shards nodes"},
		"an empty node after unsafe-recover": {func(f *Facts) {
			f.Shards[1].Term, f.Shards[1].Voters, f.Shards[1].Learners = 1003, []string{"a", "b"}, []string{"c"}
		}, []string{"warning copies_behind"}, "shards"},
		"empty without --replace": {func(f *Facts) {
			stop(&f.Nodes[2])
			f.Nodes = append(f.Nodes, Node{Node: api.Node{Name: "c", ID: "new", State: "joining"}})
		}, []string{"fault node_down", "fault doubled_name|members remove id-c", "unchecked not_asked", "warning short_of_copies"}, ofDown},

		"disks": {func(f *Facts) {
			f.Nodes[0].Status.Conditions[0].Detail, f.Nodes[2].Status.Conditions[0].Detail = "The disk is getting full.", "The disk is getting full."
			f.Nodes[1].Status.Conditions[0] = api.Condition{Name: "disk", Detail: "The disk is full."}
		}, []string{"fault disk_full|of node b is full", "warning disk_low|of nodes a and c is nearly full"}, "disks nodes"},
		"a disk hangs": {func(f *Facts) {
			f.Nodes[1].Status.Conditions[0] = api.Condition{Name: "disk", Finding: api.Finding{Code: api.FindingDiskHangs}}
		}, []string{"fault disk_hangs|node b"}, "disks nodes"},

		"clocks 7 s apart": {func(f *Facts) { setClock(&f.Nodes[1], 4*time.Second); setClock(&f.Nodes[2], -3*time.Second) },
			[]string{"warning clock_skew|node b is 7 s ahead of the clock of node c"}, "clocks"},
		"a clock has jumped ahead": {func(f *Facts) { f.Nodes[1].Report.ClockDifference = 72 * time.Hour }, []string{"warning clock_ahead|node b is 3 days ahead"}, "clocks"},
		"a clock has jumped back":  {func(f *Facts) { f.Nodes[1].Report.ClockDifference = -72 * time.Hour }, []string{"fault clock_behind|set back by 3 days"}, "clocks"},
		"readings in the future":   {func(f *Facts) { f.Nodes[1].Report.FutureDate = now.AddDate(0, 0, 7) }, []string{"warning future_readings|node b"}, "clocks"},
		"a backup from the future": {func(f *Facts) { f.Backup.Last = now.AddDate(2, 0, 0) }, []string{"warning future_backup|in the future"}, "backup"},
		"packing is behind": {func(f *Facts) {
			f.Nodes[1].Report.MaintenanceLags = map[string]time.Duration{"expiry": time.Hour, "packing": 72 * time.Hour}
		},
			[]string{`warning maintenance_behind|"packing" is 3 days behind on node b`}, "disks"},
		"clocks too far apart": {func(f *Facts) { setClock(&f.Nodes[1], -stream.DefaultMaxSkew) }, []string{"fault clock_skew|60 s ahead of the clock of node b"}, "clocks"},
		"a slow answer is no skew": {change: func(f *Facts) {
			setClock(&f.Nodes[1], 3*time.Second)
			f.Nodes[1].Answered = now.Add(3 * time.Second)
		}},

		"certificates near their end": {func(f *Facts) {
			for i, n := range f.Nodes {
				n.Report.Certificates[0].Until = now.Add(time.Duration(29-i*10) * day)
			}
		}, []string{"warning certificate_expiring|cluster certificate of nodes b and c expires in 9 days, on 2027-03-10|certs issue|dormouse reload"}, "certificates"},
		"a certificate ends with its CA": {func(f *Facts) {
			f.Nodes[0].Report.Certificates = []Certificate{{Use: UseCluster, Until: now.Add(3 * day)}, {Use: UseCluster, CA: true, Until: now.Add(3 * day)}}
		}, []string{"warning certificate_expiring|The CA of the cluster certificate of node a|certs init"}, "certificates"},
		"expired certificates": {func(f *Facts) {
			f.Nodes[1].Report.Certificates = []Certificate{{Use: UseHTTP, Until: now.Add(-time.Minute)}, {Use: UseDownloads, Own: true, Until: now.Add(day)}}
		}, []string{"fault certificate_expired|HTTPS certificate of node b expired|--http-cert|SIGHUP to node b", "warning certificate_expiring|firmware downloads|Reloading the node renews this certificate"}, "certificates"},

		"two commits": {func(f *Facts) { f.Nodes[2].Report.Program = "0.3.1" }, []string{"warning mixed_programs|nodes a and b run 0.3.0; node c runs 0.3.1"}, "upgrade"},
		"not finalized": {func(f *Facts) {
			f.Format = api.Format{Level: 2, Next: 3, Upgrading: true, RisesAt: "2027-03-02T08:00:00Z"}
		},
			[]string{"warning not_finalized|format level 2|dormouse members finalize|2027-03-02 08:00 UTC"}, "upgrade"},

		"no downloads": {func(f *Facts) { f.Nodes[0].Report.Downloads = Downloads{} }, []string{"warning no_downloads|Node a does not offer"}, "downloads"},
		"a taken port": {offer(false, Offer{Scheme: "http", ListenError: "in use"}), []string{"warning download_port|Nodes a, b and c|(in use)|--firmware-http ADDR"}, "downloads"},
		"loopback":     {offer(false, Offer{Scheme: "http", Address: "[::1]:8773", Setting: "public-host"}), []string{"fault download_address|at ::1|loopback|--public-host"}, "downloads"},
		"localhost":    {offer(false, Offer{Scheme: "coap", Address: "Localhost:1", Setting: "firmware-url"}), []string{"fault download_address|loopback"}, "downloads"},
		"a wildcard":   {offer(true, Offer{Scheme: "http", Address: "0.0.0.0:8773", Setting: "public-host"}), []string{"fault download_address|wildcard"}, "downloads"},
		"leads nowhere": {offer(false, Offer{Scheme: "http", Address: "fw.example:80", Setting: "firmware-url", ProbeError: "no such host"}),
			[]string{"warning download_unreachable|http://fw.example:80|no such host"}, "downloads"},
		"all on one machine": {change: offer(true, Offer{Scheme: "http", Address: "127.0.0.1:8773", Setting: "public-host"})},

		"two nodes": {func(f *Facts) { *f = healthy("a", "b") }, []string{"warning two_nodes|only one voting replica|either node fails|third node"}, "nodes"},
		"a setting differs": {func(f *Facts) { f.Nodes[2].Report.Settings["public-host"] = "" },
			[]string{"warning settings_differ|public-host differs between nodes: nodes a and b have h; node c has none."}, "settings"},
		"a second seal key at one node": {func(f *Facts) { f.Nodes[2].SealKeys = sealKeys("old", "new old", "old") },
			[]string{"warning seal_keys_differ|node c has new,old; nodes a and b have old"}, "settings"},
		"a first seal key that others lack": {func(f *Facts) { f.Nodes[2].SealKeys = sealKeys("new", "new old", "old") },
			[]string{"fault seal_key_missing|Nodes a and b lack the seal key new, which node c is using|file of nodes a and b"}, "settings"},
		"the new seal key is not first everywhere": {func(f *Facts) {
			for i, first := range []string{"new", "new", "old"} {
				f.Nodes[i].SealKeys = sealKeys(first, "new old", "old")
			}
		}, []string{"warning seal_keys_differ|nodes a and b have new; node c has old|Do not remove any key"}, "settings"},
		"secrets are being sealed again": {func(f *Facts) {
			for i, required := range []string{"new", "new old", "new"} {
				f.Nodes[i].SealKeys = sealKeys("new", "new old", required)
			}
		}, []string{"warning seal_key_rotating|Node b still needs the old seal key"}, "settings"},

		"an old backup":               {func(f *Facts) { f.Backup.Last = now.Add(-5 * day) }, []string{"warning old_backup|5 days old. It was saved on 2027-02-24|dormouse backup"}, "backup"},
		"a backup token near its end": {func(f *Facts) { f.Backup.Token = &access.Token{Label: "nightly", Expires: now.Add(14 * day)} }, []string{"warning backup_token_expiring|nightly|14 days"}, "backup"},
		"a removed backup token":      {func(f *Facts) { f.Backup.Token = &access.Token{ID: 7} }, []string{"warning backup_token_expired"}, "backup"},
		"lost erasures":               {func(f *Facts) { f.Backup.LacksErasures = true }, []string{"fault lost_erasures|dormouse archive"}, "backup"},
		"never a backup":              {func(f *Facts) { f.Backup.Last = time.Time{} }, []string{"warning no_backup"}, "backup"},
		"backup unknown":              {func(f *Facts) { f.Backup = nil }, []string{"unchecked not_asked|last backup"}, "backup"},
	} {
		t.Run(name, func(t *testing.T) {
			facts := healthy("a", "b", "c")
			tc.change(&facts)
			d := Diagnose(facts)
			expectFindings(t, d, tc.want...)
			for _, topic := range strings.Fields(ofDown + " backup") {
				ok := slices.ContainsFunc(d.Checked, func(c api.Check) bool { return c.Topic == topic })
				if ok == strings.Contains(tc.notOK, topic) {
					t.Errorf("%s is called well: %v", topic, ok)
				}
			}
		})
	}
}

func expectFindings(t *testing.T, d api.Diagnosis, want ...string) {
	t.Helper()
	if len(d.Findings) != len(want) {
		t.Fatalf("findings: %+v", d.Findings)
	}
	if status := strings.Fields(append(want, "well")[0])[0]; string(d.Status) != status {
		t.Errorf("the status is %s, want %s", d.Status, status)
	}
	for i, f := range d.Findings {
		got := fmt.Sprint(f.Severity, " ", f.Code, " ", f.Error())
		for part := range strings.SplitSeq(want[i], "|") {
			if !strings.Contains(got, part) || strings.ContainsAny(got, "{}%") || f.Cure == "" {
				t.Errorf("got %q, want %q in it", got, part)
			}
		}
	}
}

func TestManyNodesAreOneSentence(t *testing.T) {
	facts := healthy(strings.Split("abcdefghijklmnopqrst", "")...)
	for _, n := range facts.Nodes {
		n.Status.Conditions[0].Detail = "The disk is getting full."
	}
	d := Diagnose(facts)
	expectFindings(t, d, "warning disk_low|of nodes a, b, c, d, e, f, g and 13 more is")
	if len(d.Findings[0].Nodes) != 20 {
		t.Errorf("it names %v", d.Findings[0].Nodes)
	}
}

func TestDiagnoseReadiness(t *testing.T) {
	failure := api.Finding{Code: "not_asked", Sentence: "No login.", Cure: "Log in."}
	expectFindings(t, DiagnoseReadiness("URL", []api.Condition{{Name: "disk", Ready: true}}, failure), "unchecked not_asked")
	expectFindings(t, DiagnoseReadiness("URL", []api.Condition{
		{Name: "disk", Detail: "The disk is full."}, {Name: "cluster", Finding: api.Finding{Code: api.FindingNoMajority, Sentence: "Most are down."}},
	}, failure), "fault disk_full|node at URL", "fault no_majority|Most are down.|--i-accept-data-loss", "unchecked not_asked")
}

// Nodes of different releases exchange reports.
func TestReportBytes(t *testing.T) {
	const golden = `{"received":"2027-03-01T12:00:00Z","sent":"2027-03-01T12:00:01Z","program":"p",` +
		`"certificates":[{"use":"http","ca":true,"own":true,"until":"2027-03-02T12:00:00Z"}],` +
		`"downloads":{"localDevices":true,"offers":[{"scheme":"http","address":"h:1","setting":"public-host","listenError":"l","probeError":"p"}]},` +
		`"doubles":[{"name":"b","id":"2","address":"h:2","state":"joining","replicas":0,"leads":0}],"votes":["0"],` +
		`"lockedKeys":["k"],"lockedCAs":["t"],"unnamedHosts":[{"server":"lwm2m","host":"h"}],"weakKeys":["d"],"observations":{"quiet":2,"example":"7","postponed":1,"postponedExample":"8","partial":true},` +
		`"sharedSockets":["s"],"plainBootstraps":{"endpoints":["e"],"partial":true},` +
		`"firmwareObstacles":{"plainDownload":["f"],"otherVersion":["g"],"partial":true},` +
		`"clockDifference":1000000000,"futureDate":"2027-03-01T12:00:00Z","maintenanceLags":{"packing":5},"settings":{"egress":"direct"}}`
	got, err := json.Marshal(Report{
		now, now.Add(time.Second), "p", []Certificate{{UseHTTP, true, true, now.Add(day)}},
		Downloads{true, []Offer{{"http", "h:1", "public-host", "l", "p"}}}, []api.Node{{Name: "b", ID: "2", Address: "h:2", State: "joining"}},
		[]string{"0"}, []string{"k"}, []string{"t"}, []UnnamedHost{{"lwm2m", "h"}}, []string{"d"}, Observations{2, "7", 1, "8", true}, StrayRecords{}, []string{"s"},
		PlainBootstraps{[]string{"e"}, true}, FirmwareObstacles{[]string{"f"}, []string{"g"}, true},
		time.Second, now, false, map[string]time.Duration{"packing": 5}, map[string]string{"egress": "direct"},
	})
	if err != nil || string(got) != golden {
		t.Errorf("got %s, %v", got, err)
	}
}
