package history

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// tenants is a shard in which several tenants have data of the same devices.
type tenants struct {
	*testing.T
	disk   *disk
	keeper *Keeper
	batch  wire.Batch
}

func newTenants(t *testing.T) *tenants {
	d := newDisk()
	return &tenants{T: t, disk: d, keeper: &Keeper{State: d}}
}

func (s *tenants) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// write lets do write with a recorder that begins at a mark, commits, and returns the new mark.
func (s *tenants) write(tenant string, device ids.Object, m Mark, do func(r *Recorder) error) Mark {
	s.Helper()
	r, err := s.keeper.Recorder(tenant, device, m, &s.batch)
	s.check(err)
	s.check(do(r))
	s.disk.commit(&s.batch)
	return r.Mark()
}

func (s *tenants) place(tenant string, device ids.Object) *Place {
	number, _, err := TenantOf(s.disk, 0, tenant)
	s.check(err)
	return &Place{State: s.disk, Tenant: number, Device: device}
}

// fill adds random data whose times often clash.
func (s *tenants) fill(rng *rand.Rand, tenant string, device ids.Object, count int) {
	var mark Mark
	for ; count > 0; count -= 100 {
		mark = s.write(tenant, device, mark, func(r *Recorder) (err error) {
			for i := 0; i < 100 && err == nil; i++ {
				at := start.Add(time.Duration(rng.IntN(40)) * 24 * time.Hour).Add(time.Duration(rng.IntN(50)) * time.Second)
				report := series.Report{Type: fmt.Sprint(tenant, rng.IntN(3)), Text: fmt.Sprint(rng.Int64())}
				switch n := rng.IntN(20); {
				case n < 14:
					m := temperature(at, rng.Int64N(1e6), false)
					m.Shape.Type = report.Type
					_, _, err = r.Measure(m, &s.batch)
				case n < 17:
					_, _, err = r.Happened(at, false, &series.Event{Report: report}, &s.batch)
				case n < 19:
					_, _, err = r.Raise(at, false, &series.Alarm{Report: report, Severity: series.Major, Status: series.Active}, &s.batch)
				default:
					_, err = r.Change(report.Type, func(a *series.Alarm) { a.Status = series.Cleared }, &s.batch)
				}
			}
			return err
		})
	}
}

// pack has the packer take some steps in the older half of the data, which may end in a bucket.
func (s *tenants) pack(steps int) {
	p, err := s.keeper.Packer()
	s.check(err)
	p.Close(series.BucketOf(start.AddDate(0, 0, 20).UnixMilli()), &s.batch)
	for range steps {
		_, err := p.Step(1, &s.batch)
		s.check(err)
		s.disk.commit(&s.batch)
		p.Ended(nil)
	}
}

// all is what a tenant has of a device, sorted; with IDs or without. It fails where an ID does
// not lead to its report.
func (s *tenants) all(tenant string, device ids.Object, withIDs bool) (list []string) {
	s.Helper()
	p := s.place(tenant, device)
	add := func(id series.Key, what ...any) {
		if !withIDs {
			id.N = 0
		}
		list = append(list, fmt.Sprintln(id, what))
	}
	alarm := func(a *series.Alarm) {
		if found, err := p.Report(a.First, true); err != nil || found == nil || found.Alarm.Text != a.Text {
			s.Errorf("the ID of alarm %+v leads to %+v, %v", a, found, err)
		}
		add(a.First, a.Type, a.Text, a.Status, a.Count, a.Time)
	}
	shapes, err := p.ShapeTable()
	s.check(err)
	for _, point := range read(s, p, begin, end, false) {
		shape, err := shapes.Of(&point.Row)
		s.check(err)
		add(series.Key{Time: point.Time, N: point.N}, shape.Type, point.Values)
	}
	for r, err := range p.Reports(begin, end, false) {
		if s.check(err); r.Event != nil {
			add(r.Key, r.Event.Type, r.Event.Text)
		} else if r.Alarm != nil {
			alarm(r.Alarm)
		}
	}
	open, err := p.Alarms()
	s.check(err)
	for _, a := range open {
		alarm(a)
	}
	slices.Sort(list)
	return list
}

// listed counts what the tenant's lists show of a device.
func (s *tenants) listed(tenant string, device ids.Object) (n int) {
	a := Everyone{State: s.disk, Tenant: s.place(tenant, device).Tenant}
	count := func(of ids.Object) bool {
		if of == device {
			n++
		}
		return true
	}
	s.check(a.Alarms(func(a *series.Alarm) bool { return count(a.First.Device) }))
	for b := series.BucketOf(begin); b <= series.BucketOf(end); b++ {
		s.check(a.Points(b, nil, func(of ids.Object, _ *series.Point) bool { return count(of) }))
		s.check(a.Reports(b, func(r Report) bool { return count(r.Key.Device) }))
	}
	return n
}

var oldToNew = Transfer{Device: 7, From: "old", To: "new"}

var everything = Sieve{
	Measurement: func(*series.Point, *series.Shape) bool { return true },
	Report:      func(*Report, *wire.Batch) (bool, error) { return true, nil },
}

// transfer takes all steps, each as a new leader would, and returns their number.
func (s *tenants) transfer(t Transfer, sieve Sieve) (steps int) {
	s.Helper()
	step := (*Recorder).StartTransfer
	for done := false; !done; step = (*Recorder).ContinueTransfer {
		s.keeper = &Keeper{State: s.disk}
		s.write(t.To, t.Device, Mark{}, func(r *Recorder) (err error) {
			done, err = step(r, t, sieve, &s.batch)
			return err
		})
		if steps++; s.listed(t.From, t.Device) > 0 {
			s.Fatalf("the old tenant sees the device after step %d", steps)
		}
	}
	if some, err := s.place(t.From, t.Device).HasData(); some || err != nil {
		s.Errorf("the old tenant keeps records: %v", err)
	}
	return steps
}

// A transfer brings all data with its IDs, and leaves the devices beside it alone. Where the new
// tenant has data of the same times, both stay.
func TestTransfer(t *testing.T) {
	suite.Integration(t)
	seeds := uint64(6)
	if testing.Short() {
		seeds = 4 // the others need several steps, and seconds
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s, rng, clashes := newTenants(t), rand.New(rand.NewPCG(seed, 0)), seed%2 == 1
			for _, device := range []ids.Object{6, 8} {
				s.fill(rng, "old", device, 100)
			}
			s.fill(rng, "old", 7, []int{100, 2000, 13000}[seed/2])
			s.fill(rng, "new", 8, 100)
			if clashes {
				s.fill(rng, "new", 7, 1000)
			}
			s.pack(rng.IntN(8))
			want := slices.Concat(s.all("old", 7, !clashes), s.all("new", 7, false))
			slices.Sort(want)
			neighbours := slices.Concat(s.all("old", 6, true), s.all("old", 8, true), s.all("new", 8, true))

			if steps := s.transfer(oldToNew, everything); steps > 1 != (seed >= 4) {
				t.Errorf("%d steps", steps)
			}
			s.pack(100)
			if got := s.all("new", 7, !clashes); !slices.Equal(got, want) {
				t.Errorf("the new tenant has %d records, want %d, or others", len(got), len(want))
			}
			if !slices.Equal(neighbours, slices.Concat(s.all("old", 6, true), s.all("old", 8, true), s.all("new", 8, true))) {
				t.Error("the data of other devices has changed")
			}
		})
	}
}

// A step that comes after the end of its transfer takes nothing.
func TestLateStepOfATransfer(t *testing.T) {
	s := newTenants(t)
	s.fill(rand.New(rand.NewPCG(1, 0)), "old", 7, 100)
	want := s.all("old", 7, true)
	s.write("new", 7, Mark{}, func(r *Recorder) error {
		done, err := r.ContinueTransfer(oldToNew, everything, &s.batch)
		if !done {
			t.Error("the transfer goes on")
		}
		return err
	})
	if !slices.Equal(s.all("old", 7, true), want) {
		t.Error("the data has moved")
	}
}

// Of two open alarms of a type the one that was raised later stays open, and what the sieve refuses goes.
func TestTransferOfAlarmsAndExpiredData(t *testing.T) {
	s := newTenants(t)
	for i, tenant := range []string{"new", "old"} {
		s.write(tenant, 7, Mark{}, func(r *Recorder) error {
			at := start.Add(time.Duration(i) * time.Hour)
			_, _, err := r.Raise(at, false, &series.Alarm{Report: series.Report{Type: "hot", Text: tenant, Updated: start.Add(-time.Duration(i) * time.Hour)}, Severity: series.Major, Status: series.Active}, &s.batch)
			s.check(err)
			_, _, err = r.Measure(temperature(at, int64(i), false), &s.batch)
			return err
		})
	}
	s.transfer(oldToNew, Sieve{Measurement: func(*series.Point, *series.Shape) bool { return false }})
	got := strings.Join(s.all("new", 7, true), "")
	if !strings.Contains(got, "hot new CLEARED") || !strings.Contains(got, "hot old ACTIVE") || strings.Count(got, "c8y_Temp") != 1 {
		t.Errorf("the new tenant has\n%s", got)
	}
}

// The bytes are those of docs/formats/series.md.
func TestTransferIsGolden(t *testing.T) {
	key, value := (&Place{Tenant: 2, Device: 7}).transferKey(), (&Transfer{From: "a"}).append(nil)
	if got := string(key[:9]) + hex.EncodeToString(key[9:]) + " " + hex.EncodeToString(value); got != "transfer 00020000000000000007 0101610000" {
		t.Error(got)
	}
	if got := hex.EncodeToString((&Mark{Checked: true}).Append(nil)); got != "20000000" {
		t.Errorf("a checked mark: %s", got)
	}
}

func TestDropAllOfADevice(t *testing.T) {
	s, rng := newTenants(t), rand.New(rand.NewPCG(1, 0))
	for _, device := range []ids.Object{6, 7, 8} {
		s.fill(rng, "a", device, 1500)
	}
	s.fill(rng, "b", 7, 100)
	s.pack(3)
	others := slices.Concat(s.all("a", 6, true), s.all("a", 8, true), s.all("b", 7, true))
	s.write("a", 7, Mark{}, func(r *Recorder) error { return r.DropAll(&s.batch) })
	s.pack(100)
	if some, err := s.place("a", 7).HasData(); some || err != nil {
		t.Errorf("records are left: %v", err)
	}
	if !slices.Equal(others, slices.Concat(s.all("a", 6, true), s.all("a", 8, true), s.all("b", 7, true))) {
		t.Error("the data of other devices or tenants has changed")
	}
}

// A device without a mark goes on behind what its tenant has kept of it.
func TestMarkOverKeptData(t *testing.T) {
	s := newTenants(t)
	for value := range int64(2) {
		s.write("a", 7, Mark{}, func(r *Recorder) error {
			_, _, err := r.Measure(temperature(start, value, true), &s.batch)
			s.check(err)
			_, _, err = r.Raise(start, false, &series.Alarm{Report: series.Report{Type: "hot"}, Severity: series.Major, Status: series.Active}, &s.batch)
			return err
		})
	}
	if got := strings.Join(s.all("a", 7, true), ""); strings.Count(got, "c8y_Temp") != 2 || !strings.Contains(got, "ACTIVE 2") {
		t.Errorf("there is\n%s", got)
	}
}

// The second release kept the mark of a moved device. Its rows are read with the old tenant's
// shapes, and outlive that tenant once they are adopted.
func TestBorrowedShapes(t *testing.T) {
	measure := func(s *tenants, kind string, minute int) func(r *Recorder) error {
		return func(r *Recorder) error {
			m := temperature(start.Add(time.Duration(minute)*time.Minute), int64(minute), false)
			m.Shape.Type = kind
			_, _, err := r.Measure(m, &s.batch)
			return err
		}
	}
	adopters := map[string]func(s *tenants, stale Mark){
		"by the sweep": func(s *tenants, _ Mark) {
			borrowers, err := s.keeper.Borrowers()
			if s.check(err); !slices.Equal(borrowers["new"], []ids.Object{7}) || len(borrowers["old"]) > 0 {
				s.Fatalf("borrowers: %v", borrowers)
			}
			shapes, err := s.place("new", 7).BorrowedShapes()
			s.check(err)
			s.write("new", 7, Mark{}, func(r *Recorder) error { return r.AdoptShapes(shapes, &s.batch) })
			s.write("new", 7, Mark{}, measure(s, "wind", 3))
		},
		"by the next message": func(s *tenants, stale Mark) { s.write("new", 7, stale, measure(s, "wind", 3)) },
	}
	for name, adopt := range adopters {
		t.Run(name, func(t *testing.T) {
			s := newTenants(t)
			stale := s.write("old", 7, Mark{}, measure(s, "heat", 1))
			stale.Checked = true // so that it is believed, as the release did
			stale = s.write("new", 7, stale, measure(s, "heat", 2))
			stale.Checked = false
			if got := s.all("new", 7, false); len(got) != 1 || !strings.Contains(got[0], "heat [2]") {
				t.Errorf("before: %q", got)
			}
			table, err := s.place("new", 7).ShapeTable()
			s.check(err)
			if all, err := table.All(); len(all) != 1 || all[0].Type != "heat" {
				t.Errorf("its shapes: %v, %v", all, err)
			}
			adopt(s, stale)
			(&Everyone{Tenant: s.place("old", 7).Tenant}).DropAll(&s.batch)
			s.disk.commit(&s.batch)
			if got := s.all("new", 7, false); len(got) != 2 || !strings.Contains(got[0], "heat [2]") || !strings.Contains(got[1], "wind [3]") {
				t.Errorf("after: %q", got)
			}
		})
	}
}
