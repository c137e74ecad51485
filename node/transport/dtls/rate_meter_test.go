package dtls

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"testing"
	"testing/fstest"
	"time"
)

// meterOf has four processors, and files by name and content.
func meterOf(files ...string) CPUMeter {
	root := fstest.MapFS{}
	for i := 0; i < len(files); i += 2 {
		root[files[i]] = &fstest.MapFile{Data: []byte(files[i+1])}
	}
	return CPUMeter{Root: root, Processors: func() int { return 4 }}
}

// counters are the files of a process that has used some ticks, on CPUs with so many idle ones.
func counters(allowed string, used, elapsed int, idle ...int) []string {
	stat := "cpu  9 9 9 9 9 9 9 9 0 0\n"
	for cpu, ticks := range idle {
		stat += fmt.Sprintf("cpu%d %d 0 0 %d 0 0 0 0 0 0\n", cpu, elapsed-ticks, ticks)
	}
	return []string{
		"proc/stat", stat + "intr 1 2 3 4 5 6 7 8 9\n",
		"proc/self/status", "Cpus_allowed:\tf\nCpus_allowed_list:\t" + allowed + "\nMems_allowed:\t1\n",
		"proc/self/stat", fmt.Sprintf("7 (a) b) S 1 7 7 0 -1 0 9 9 9 9 %d %d 9 9 20 0\n", used/2, used-used/2),
	}
}

func TestCores(t *testing.T) {
	const cgroup, v1 = "proc/self/cgroup", "sys/fs/cgroup/cpu/cpu.cfs_"
	for _, c := range []struct {
		name  string
		want  float64
		files []string
	}{
		{"no files", 4, nil},
		{"no limit", 4, []string{cgroup, "0::/\n", "sys/fs/cgroup/cpu.max", "max 100000\n"}},
		{"a container", 0.5, []string{cgroup, "0::/\n", "sys/fs/cgroup/cpu.max", "50000 100000\n"}},
		{"more than GOMAXPROCS", 4, []string{cgroup, "0::/\n", "sys/fs/cgroup/cpu.max", "800000 100000\n"}},
		{"a limit above", 1.5, []string{cgroup, "0::/a/b\n", "sys/fs/cgroup/a/b/cpu.max", "300000 100000\n", "sys/fs/cgroup/a/cpu.max", "150000 100000\n"}},
		{"version 1", 0.25, []string{cgroup, "3:cpuset:/\n2:cpu,cpuacct:/docker/1\n", v1 + "quota_us", "25000\n", v1 + "period_us", "100000\n"}},
		{"version 1 without limit", 4, []string{cgroup, "2:cpu:/\n", v1 + "quota_us", "-1\n", v1 + "period_us", "100000\n"}},
	} {
		if got := meterOf(c.files...).Cores(); got != c.want {
			t.Errorf("%s: %v cores, want %v", c.name, got, c.want)
		}
	}
}

func TestFree(t *testing.T) {
	start := time.Unix(1000, 0)
	for _, c := range []struct {
		name, allowed string
		cores         float64
		used          int // ticks of a second
		idle          []int
		want          float64
	}{
		{"alone", "0-1", 2, 50, []int{70, 80}, 0.75},
		{"beside other processes", "0-1", 2, 50, []int{10, 10}, 0.1},
		{"a limit on an idle machine", "0-3", 0.5, 40, []int{60, 100, 100, 100}, 0.2},
		{"a limit on a busy machine", "0-3", 2, 20, []int{10, 10, 10, 10}, 0.2},
		{"beyond the limit", "0-1", 0.5, 60, []int{70, 70}, 0},
		{"bound to the busy CPUs", "0,2-3", 3, 30, []int{10, 100, 10, 10}, 0.1},
		{"a sandbox that hides the machine", "0-1", 2, 50, nil, 0.75},
	} {
		from := meterOf(counters(c.allowed, 0, 0, make([]int, len(c.idle))...)...).Read(start)
		to := meterOf(counters(c.allowed, c.used, 100, c.idle...)...).Read(start.Add(time.Second))
		if got := FreeCPU(from, to, c.cores); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s: %v is free, want %v", c.name, got, c.want)
		}
	}
}

func TestThisMachineCanBeRead(t *testing.T) {
	m := CPUMeter{Root: os.DirFS("/"), Processors: runtime.NumCPU}
	r := m.Read(time.Now())
	if cores := m.Cores(); cores <= 0 || cores > float64(runtime.NumCPU()) || r.Idle > r.Total {
		t.Errorf("%v cores, %+v", cores, r)
	}
}

func FuzzMeter(f *testing.F) {
	good := counters("0-1", 5, 10, 1, 2)
	f.Add(good[1], good[3], good[5], "0::/a\n", "50000 100000\n")
	f.Fuzz(func(t *testing.T, stat, status, own, cgroup, quota string) {
		m := meterOf("proc/stat", stat, "proc/self/status", status, "proc/self/stat", own, "proc/self/cgroup", cgroup, "sys/fs/cgroup/cpu.max", quota)
		cores, to := m.Cores(), m.Read(time.Unix(1, 0))
		free := FreeCPU(CPUReading{At: time.Unix(0, 0), CPUs: to.CPUs}, to, cores)
		if rate := NextRate(1000, CPULoad{Cores: cores, Free: free, Waiting: 1}); !(free >= 0 && free <= 1) || rate < 1 {
			t.Errorf("%v of %v cores are free, and the rate is %d", free, cores, rate)
		}
	})
}
