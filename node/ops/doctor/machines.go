package doctor

import (
	"fmt"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// CureOfDisk is the remedy that is shown with findings about a full or nearly full disk.
const CureOfDisk = "Make the disk larger, or remove other files from it; the node needs no restart. Never delete files in the data directory."

// checkDisks reports disks that are full, nearly full or hanging. It returns the summary to show if
// there are no findings, or "" if some member did not report on its disk.
func (e *exam) checkDisks() string {
	e.checkMaintenanceLag()
	e.checkDiskHealth()
	told := 0
	least := int64(-1)
	for _, n := range e.members {
		for _, c := range n.Status.Conditions {
			if c.Name == "disk" {
				told++
				e.checkDisk(n.Name, c)
			}
		}
		if n.State == "full" && n.Status.Missing != "" {
			e.add(fault, "disk_full", "The disk of {nodes} is full or is not responding.", CureOfDisk, n.Name)
		}
		if load := n.Status.Load; !load.Time.IsZero() && load.Free >= 0 && (least < 0 || load.Free < least) {
			least = load.Free
		}
	}
	switch {
	case told == 0 || told < len(e.members):
		return ""
	case least < 0:
		return "No disk is full."
	}
	return fmt.Sprintf("Each disk has at least %.1f GB free.", float64(least/1e8)/10)
}

// checkDisk adds a finding if a node's readiness condition "disk" shows a problem.
func (e *exam) checkDisk(node string, c api.Condition) {
	switch {
	case c.Finding.Code == api.FindingDiskHangs:
		e.addHangingDisk(node)
	case !c.Ready:
		e.add(fault, "disk_full", "The disk of {nodes} is full: it has less free space than --full-space, so no new data is accepted there.", CureOfDisk, node)
	case c.Detail != "":
		e.add(warning, "disk_low", "The disk of {nodes} is nearly full: it has less free space than --low-space.", CureOfDisk, node)
	}
}

const (
	// skewWarningThreshold is the clock difference between nodes that causes a warning. It is far larger than
	// the difference between clocks that a time service synchronizes.
	skewWarningThreshold = 2 * time.Second
	// skewRefused is the clock difference beyond which nodes reject new connections from each other. It
	// equals stream.DefaultMaxSkew.
	skewRefused = time.Minute
)

// checkClocks reports the largest clock difference between two nodes, counting only the part that
// network delay cannot explain. It returns the summary to show if there are no findings.
func (e *exam) checkClocks() string {
	e.checkMaintenanceTime()
	var skew time.Duration
	var ahead, behind string
	for _, a := range e.reported {
		for _, b := range e.reported {
			leastOfA := a.Report.Sent.Sub(a.Answered)
			mostOfB := b.Report.Received.Sub(b.Asked)
			if leastOfA-mostOfB > skew && a.Name != b.Name {
				skew = leastOfA - mostOfB
				ahead = a.Name
				behind = b.Name
			}
		}
	}
	sentence := fmt.Sprintf("The clock of node %s is %s ahead of the clock of node %s.", ahead, human.Duration(skew), behind)
	const cure = "Synchronize the clocks of all machines with a time service (NTP). With systemd, run: timedatectl set-ntp true"
	switch {
	case skew >= skewRefused:
		e.add(fault, "clock_skew", sentence+" As a result, these nodes reject new connections from each other.", cure, ahead, behind)
	case skew >= skewWarningThreshold:
		e.add(warning, "clock_skew", sentence+" If the difference reaches one minute, the nodes reject connections from each other.", cure, ahead, behind)
	case len(e.reported) == 1:
		return "The node's clock shows " + moment(e.Now) + ". There is no other node's clock to compare it with."
	}
	return "The nodes' clocks differ by less than " + human.Duration(skewWarningThreshold) + "."
}
