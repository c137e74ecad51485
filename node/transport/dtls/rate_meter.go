package dtls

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

// CPUMeter reads from Linux's /proc and /sys how much CPU is available to this process. A value that
// cannot be read is treated as imposing no limit.
type CPUMeter struct {
	Root       fs.FS      // the file system that contains proc and sys
	Processors func() int // returns GOMAXPROCS
}

// CPUReading holds the CPU usage counters at one instant.
type CPUReading struct {
	At   time.Time
	Used time.Duration // the CPU time used by this process

	// CPUs is the number of CPUs on which the process may run. Idle and Total are the idle and total
	// ticks of those CPUs, across all processes.
	CPUs        int
	Idle, Total uint64
}

// FreeCPU returns the fraction of the given cores, from 0 to 1, that was unused between two readings. CPU
// time counts as free only if the process was below its own limit and the machine was idle too.
func FreeCPU(from, to CPUReading, cores float64) float64 {
	free := cores - (to.Used-from.Used).Seconds()/max(to.At.Sub(from.At), tick).Seconds()
	if to.Total > from.Total && to.CPUs == from.CPUs {
		idle := max(to.Idle, from.Idle) - from.Idle // the iowait counter can decrease
		free = min(free, float64(to.CPUs)*float64(idle)/float64(to.Total-from.Total))
	}
	return min(max(free/cores, 0), 1)
}

// Cores returns the number of CPU cores that the process may use, taking cgroup limits into account.
// GOMAXPROCS alone is not enough, because it rounds a container's limit up, to at least two.
func (m CPUMeter) Cores() float64 {
	cores := float64(m.Processors())
	for line := range strings.Lines(m.text("proc/self/cgroup")) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(parts) < 3 || parts[1] != "" && !slices.Contains(strings.Split(parts[1], ","), "cpu") {
			continue
		}
		// The limits of all parent groups apply too. A container may see its own group as the root.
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

// quota returns the CPU limit of a Linux control group, in cores. The result limited is false if the group
// has no limit. The argument unified is true for cgroup version 2.
func (m CPUMeter) quota(unified bool, group string) (cores float64, limited bool) {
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
	// "max" and -1 mean no limit.
	quota := number(words[0])
	period := number(words[1])
	return float64(quota) / float64(max(period, 1)), quota > 0 && period > 0
}

// Read returns the current CPU counters of the process and of the CPUs that it may run on. The file
// formats are described in proc(5).
func (m CPUMeter) Read(now time.Time) CPUReading {
	r := CPUReading{At: now}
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

// inList reports whether a CPU list such as "0-3,8" includes the given CPU.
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

// text returns the content of the file at the joined path, or "" if the file cannot be read.
func (m CPUMeter) text(name ...string) string {
	b, _ := fs.ReadFile(m.Root, path.Join(name...))
	return string(b)
}

// number parses an unsigned decimal number, and returns 0 if word is not a number.
func number(word string) uint64 {
	n, _ := strconv.ParseUint(word, 10, 64)
	return n
}
