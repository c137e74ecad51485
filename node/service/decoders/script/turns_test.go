package script

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// A ticket's name is its tenant, its decoder and a number. "+" adds it, "!" adds it as a second run,
// and "-" removes it, with the milliseconds that it has used.
func TestOrderOfTurns(t *testing.T) {
	for _, c := range []struct {
		name        string
		workers     int
		steps, want string
	}{
		{"a tenant leaves one worker free", 3, "+ax1 +ay1 +az1 +bx1 +cx1", "ax1 ay1 bx1"},
		{"slow tenants together do so too", 2, "+ax1 +bx1 +ax2 +bx2 -ax1:250 -bx1:250 +cx1 -cx1:1 +cx2 -ax2:250", "ax1 bx1 ax2 cx1 cx2 bx2"},
		{"a second run goes first", 2, "+ax1 +ax2 +ax3 !ax4 -ax1 -ax4 -ax2", "ax1 ax4 ax2 ax3"},
		{"a call gives up", 2, "+ax1 +ax2 +ax3 -ax2 -ax1", "ax1 ax3"},
		{"tenants go by time", 2, "+zx1 +ax1 +ax2 +bx1 +bx2 +bx3 -ax1:50 -bx1:30 -bx2:30", "zx1 ax1 bx1 bx2 ax2"},
		{"decoders go by time", 2, "+ax1 +ax2 +ay1 +ay2 +ay3 -ax1:50 -ay1:30 -ay2:30", "ax1 ay1 ay2 ax2"},
		{"a debt outlasts a break", 2, "+ax1 +ay1 +ay2 -ax1:250 +ax2 -ay1:1", "ax1 ay1 ay2"},
		{"a newcomer has little credit", 2, "+ax1 +ax2 +ax3 -ax1:2000 +ay1 +ay2 -ax2:1 -ay1:150", "ax1 ax2 ay1 ax3"},
		{"a pause is no debt", 2, "+ax1 +ax2 +ay1 +ay2 -ax1:999999 -ay1:2000", "ax1 ay1 ax2"},
		{"newcomers share free workers", 3, "+ax1 +ax2 +zx1 +bx1 +bx2 +cx1 -ax1 -ax2", "ax1 ax2 zx1 bx1 cx1"},
	} {
		s := fairScheduler{workers: c.workers}
		tickets, names := map[string]*ticket{}, map[*ticket]string{}
		var order []string
		for step := range strings.FieldsSeq(c.steps) {
			name, used, _ := strings.Cut(step[1:], ":")
			if step[0] == '-' {
				ms, _ := strconv.Atoi(used)
				s.remove(tickets[name], time.Duration(ms)*time.Millisecond)
				delete(tickets, name)
			} else {
				added := &ticket{tenant: name[:1], decoder: name[1:2], again: step[0] == '!'}
				tickets[name], names[added] = added, name
				s.add(added)
			}
			for next := s.next(); next != nil; next = s.next() {
				order = append(order, names[next])
			}
		}
		if got := strings.Join(order, " "); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
		for _, left := range tickets {
			s.remove(left, 0)
		}
		if !s.all.idle() || s.all.children != nil {
			t.Errorf("%s: %+v is left", c.name, s.all)
		}
	}
}

// Three tenants always have scripts that use up their worker. A fourth has one quick call after another.
func TestCalmTenantWaitsLessThanASecond(t *testing.T) {
	const slow = defaultCPU + interruptGrace + restartCharge
	type turn struct {
		*ticket
		cost, end time.Duration
	}
	for workers := 2; workers <= 8; workers++ {
		s := fairScheduler{workers: workers}
		for i := range 30 {
			s.add(&ticket{tenant: strconv.Itoa(i / 10)})
		}
		var running []turn
		var now, asked time.Duration
		grant := func() {
			for next := s.next(); next != nil; next = s.next() {
				cost := slow
				if next.tenant == "calm" {
					cost = time.Millisecond
				}
				running = append(running, turn{next, cost, now + cost})
			}
		}
		grant()
		s.add(&ticket{tenant: "calm"})
		for now < time.Minute {
			slices.SortStableFunc(running, func(a, b turn) int { return cmp.Compare(a.end, b.end) })
			done := running[0]
			if now, running = done.end, running[1:]; now-asked >= time.Second {
				t.Fatalf("%d workers: the call of %v still waits at %v", workers, asked, now)
			}
			if done.tenant == "calm" {
				asked = now
			}
			s.remove(done.ticket, done.cost)
			grant()
			s.add(done.ticket)
		}
	}
}
