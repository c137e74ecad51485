package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ops/repair"
)

func init() {
	registerWithoutTenant(declareScrub)
	registerWithoutTenant(declareDiscardReplica)
}

const (
	scrubPollEvery = 500 * time.Millisecond
	// scrubPatience is how long the node may fail to respond. It may be rebuilding itself after a finding.
	scrubPatience = time.Minute
	// scrubSettling is how long a scrub waits for a node or a leader that is missing at its end.
	scrubSettling = 5 * time.Second
)

func declareScrub(p *people) command {
	c := &clusterCommand{people: p}
	var onlyFollows bool
	return command{
		Use: "scrub", Short: "verify all files and compare all replicas now", Topic: cmdtree.Cluster,
		Long: `Each node reads all its files from the disk and verifies their checksums. The replicas of each shard are then compared.
The nodes do this once a week by themselves. They give way to devices, and continue if you interrupt the command.

The exit status is 0 if everything is intact, 1 if something was found, even if it has been repaired since, and 4 if nothing was
found but some files or replicas could not be checked.`,
		Run: func() error { return c.scrub(onlyFollows) },
		Flags: func(f *flagSet) {
			f.BoolVar(&onlyFollows, "status", false, "follow the running scrub or show the last result, instead of starting a scrub")
			f.BoolVar(&c.json, "json", false, "print the findings as JSON")
		},
	}
}

func (c *clusterCommand) scrub(onlyFollows bool) error {
	method := http.MethodPost
	if onlyFollows {
		method = http.MethodGet
	}
	_, err := c.api.do(method, repair.ScrubPath, nil)
	if err != nil {
		return err
	}
	status := c.followScrub()
	var checked []api.Check
	if len(status.Findings) == 0 {
		checked = append(checked, api.Check{Topic: "files", Sentence: "All files are intact. Their tables hold " + human.Bytes(status.TotalBytes) + "."})
	}
	if len(status.Findings) == 0 && status.TotalShards > 0 {
		checked = append(checked, api.Check{Topic: "replicas", Sentence: "The replicas of each shard and of the system group are equal."})
	}
	return c.printDiagnosis(api.NewDiagnosis(status.Findings, checked))
}

// followScrub prints the progress until the scrub has ended. The result includes every fault that was reported
// on the way, because its node may be down at the end.
func (c *clusterCommand) followScrub() (last repair.ScrubStatus) {
	printed := ""
	heardAt := time.Now()
	ranAt := time.Now()
	for {
		var status repair.ScrubStatus
		_, err := c.get(repair.ScrubPath, &status)
		if err == nil {
			heardAt = time.Now()
		} else {
			status = repair.ScrubStatus{IsRunning: time.Since(heardAt) < scrubPatience, Findings: diagnoseUnreachable(err).Findings}
		}
		isUnchecked := slices.ContainsFunc(status.Findings, func(f api.RatedFinding) bool { return f.Severity == api.SeverityUnchecked })
		for _, f := range last.Findings {
			if f.Severity == api.SeverityFault {
				status.Include(f)
			}
		}
		last = status
		if line := describeScrub(status); err == nil && line != printed {
			fmt.Fprintln(c.Err, line)
			printed = line
		}
		if status.IsRunning {
			ranAt = time.Now()
		} else if !isUnchecked || time.Since(ranAt) >= scrubSettling {
			return last
		}
		time.Sleep(scrubPollEvery)
	}
}

func describeScrub(s repair.ScrubStatus) string {
	percent := 100 * s.VerifiedBytes / max(s.TotalBytes, 1)
	if s.TotalBytes == 0 && !s.IsRunning {
		percent = 100
	}
	if s.TotalShards == 0 {
		return fmt.Sprintf("Verified %d %% of the files.", percent)
	}
	return fmt.Sprintf("Verified %d %% of the files, and compared %d of %d shards.", percent, s.ComparedShards, s.TotalShards)
}

func declareDiscardReplica(p *people) command {
	c := &clusterCommand{people: p}
	return command{
		Use: "discard-replica NODE SHARD...", Short: "replace a replica that differs from the others", Topic: cmdtree.Cluster,
		Long: `This command can lose data. The node replaces its replica of each shard with a copy of the leader's, so whatever only this
replica has is lost. To keep that data, first stop the node and run dormouse salvage on its data directory.

SHARD is a shard number or the word system, as dormouse doctor prints it. The command rejects a replica that is not known to differ.`,
		Run: func() error { return c.discardReplicas(c.arguments[0], c.arguments[1:]) },
		Flags: func(f *flagSet) {
			f.BoolVar(&c.acceptsLoss, "i-accept-data-loss", false, "the same as --confirm discard-replica")
		},
	}
}

func (c *clusterCommand) discardReplicas(node string, shards []string) error {
	var failures error
	for _, shard := range shards {
		path := shardsPath + "/" + url.PathEscape(shard) + "/replicas/" + url.PathEscape(node) + "/discard"
		_, err := c.api.do(http.MethodPost, path, c.consentToLoss())
		failures = errors.Join(failures, err)
		if err == nil {
			_ = c.say("Node %s has begun to copy shard %s again. %s reports the replica until the copy is complete. "+
				"If the node restarts before then, run this command again.", shown(node), shown(shard), c.hint("doctor"))
		}
	}
	return failures
}
