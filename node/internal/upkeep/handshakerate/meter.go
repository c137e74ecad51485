package handshakerate

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of times in /proc (USER_HZ).
const tick = 10 * time.Millisecond

// Meter reads from Linux how much CPU there is for this process. What it cannot read limits
// nothing.
type Meter struct {
	Root       fs.FS      // has proc and sys
	Processors func() int // GOMAXPROCS
}

// Reading has the counters at one instant.
type Reading struct {
	At   time.Time
	Used time.Duration // by this process

	// CPUs are those on which the process may run. Idle and Total are their ticks, whichever
	// process used them.
	CPUs        int
	Idle, Total uint64
}

// Free is the share of cores that was unused between two readings. The process must have had
// room below its own limit, and the machine must have been idle.
func Free(from, to Reading, cores float64) float64 {
	free := cores - (to.Used-from.Used).Seconds()/max(to.At.Sub(from.At), tick).Seconds()
	if to.Total > from.Total && to.CPUs == from.CPUs {
		idle := max(to.Idle, from.Idle) - from.Idle // iowait can run backwards
		free = min(free, float64(to.CPUs)*float64(idle)/float64(to.Total-from.Total))
	}
	return min(max(free/cores, 0), 1)
}

// Cores is how many the process may use. GOMAXPROCS alone does not tell: it rounds a
// container's limit up, to two at least.
func (m Meter) Cores() float64 {
	cores := float64(m.Processors())
	for line := range strings.Lines(m.text("proc/self/cgroup")) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(parts) < 3 || parts[1] != "" && !slices.Contains(strings.Split(parts[1], ","), "cpu") {
			continue
		}
		// Each group above limits too. A container may see its own group as the root.
		for group := path.Join("/", parts[2]); ; group = path.Dir(group) {
			if limit, limited := m.quota(parts[1] == "", group); limited {
				cores = min(cores, limit)
			}
			if group == "/" {
				break
			}
		}
	}
	return cores
}

// quota reads the limit of a control group, in cores. unified means version 2.
func (m Meter) quota(unified bool, group string) (cores float64, limited bool) {
	var text string
	if unified {
		text = m.text("sys/fs/cgroup", group, "cpu.max")
	} else {
		text = m.text("sys/fs/cgroup/cpu", group, "cpu.cfs_quota_us") + " " + m.text("sys/fs/cgroup/cpu", group, "cpu.cfs_period_us")
	}
	words := strings.Fields(text)
	if len(words) != 2 {
		return 0, false
	}
	quota, period := number(words[0]), number(words[1]) // "max" and -1 mean no limit
	return float64(quota) / float64(max(period, 1)), quota > 0 && period > 0
}

// Read takes the counters, as proc(5) describes them.
func (m Meter) Read(now time.Time) Reading {
	r := Reading{At: now}
	stat := m.text("proc/self/stat")
	if own := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:]); len(own) > 12 {
		r.Used = time.Duration(number(own[11])+number(own[12])) * tick // utime, stime
	}
	_, allowed, _ := strings.Cut(m.text("proc/self/status"), "Cpus_allowed_list:")
	allowed, _, _ = strings.Cut(allowed, "\n")
	for line := range strings.Lines(m.text("proc/stat")) {
		name, rest, _ := strings.Cut(line, " ")
		cpu, err := strconv.Atoi(strings.TrimPrefix(name, "cpu"))
		if err != nil || !inList(allowed, cpu) {
			continue
		}
		// user, nice, system, idle, iowait, irq, softirq, steal
		if ticks := strings.Fields(rest); len(ticks) >= 8 {
			r.CPUs++
			r.Idle += number(ticks[3]) + number(ticks[4])
			for _, t := range ticks[:8] {
				r.Total += number(t)
			}
		}
	}
	return r
}

// inList reports that a list like "0-3,8" has the CPU.
func inList(list string, cpu int) bool {
	for span := range strings.SplitSeq(list, ",") {
		var first, last int
		n, _ := fmt.Sscanf(span, "%d-%d", &first, &last)
		if n == 1 && cpu == first || n == 2 && first <= cpu && cpu <= last {
			return true
		}
	}
	return false
}

// text is empty for a file that cannot be read.
func (m Meter) text(name ...string) string {
	b, _ := fs.ReadFile(m.Root, path.Join(name...))
	return string(b)
}

// number is 0 for a word that is none.
func number(word string) uint64 {
	n, _ := strconv.ParseUint(word, 10, 64)
	return n
}
