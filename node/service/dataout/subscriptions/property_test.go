package subscriptions_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// moods are the ways in which the unreliable target behaves for a while.
const (
	working = iota
	down
	flaky
	forgetful // it takes messages, but its acknowledgements get lost
	busy
	hanging
	moods
)

// unreliable is a target that always refuses the messages named bad…, in whole batches.
type unreliable struct {
	t *testing.T

	mu       sync.Mutex
	random   *rand.Rand
	mood     int
	inFlight [4]bool
	ids      map[string]string // of all messages that it has seen, by name
	first    [4][]string       // the names of the first deliveries of each shard
}

func (u *unreliable) send(ctx context.Context, _ opened, batch []feed.Message) (n int, err error) {
	shard := batch[0].Shard
	u.mu.Lock()
	if u.inFlight[shard] {
		u.t.Errorf("shard %d has two batches in flight", shard)
	}
	u.inFlight[shard] = true
	mood, delay, cut := u.mood, time.Duration(u.random.IntN(300))*time.Millisecond, u.random.IntN(2*len(batch))
	u.mu.Unlock()
	if mood == hanging {
		delay = 15 * time.Second
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		mood = forgetful
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.inFlight[shard] = false
	for _, m := range batch {
		if id, seen := u.ids[m.Endpoint]; seen && id != m.ID {
			u.t.Errorf("%s has the IDs %s and %s", m.Endpoint, id, m.ID)
		}
		u.ids[m.Endpoint] = m.ID
	}
	switch {
	case mood == down || mood == hanging:
		return 0, errDown
	case mood == busy:
		return 0, &target.BusyError{Reason: "429", Wait: 3 * time.Second}
	case slices.ContainsFunc(batch, func(m feed.Message) bool { return strings.HasPrefix(m.Endpoint, "bad") }):
		return 0, &target.RefusedError{Reason: "400", Among: len(batch)}
	case mood == flaky && cut < len(batch):
		batch, err = batch[:cut], errDown
	}
	for _, m := range batch {
		if !slices.Contains(u.first[shard], m.Endpoint) {
			u.first[shard] = append(u.first[shard], m.Endpoint)
		}
	}
	if mood == forgetful {
		return 0, errDown
	}
	return len(batch), err
}

func (u *unreliable) setMood(mood int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.mood = mood
}

// Whatever targets, leaders and users do: each good message is delivered, first deliveries are in
// order, IDs stay, and exactly the bad messages are dead letters. SEEDS=n runs more seeds.
func TestNothingIsLostOrReordered(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("SEEDS"))
	for seed := range uint64(max(seeds, 8)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			scenario(t, feed.Retention{}, func(w *world) { runMishaps(w, seed) })
		})
	}
}

func runMishaps(w *world, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	u := &unreliable{t: w.T, random: rand.New(rand.NewPCG(seed, 1)), ids: map[string]string{}}
	w.Answer(u.send)
	w.add("a")
	var good [4][]string
	var bad []string
	for step := range 200 {
		shard := ids.Shard(random.IntN(4))
		switch dice := random.IntN(100); {
		case dice < 60:
			names := numbered(fmt.Sprint("m", step, "-"), 1+random.IntN(8))
			good[shard] = append(good[shard], strings.Fields(names)...)
			w.alarms(shard, names)
		case dice < 68 && len(bad) < 9: // ten could come in a row
			bad = append(bad, fmt.Sprint("bad", step))
			w.alarms(shard, bad[len(bad)-1])
		case dice < 82:
			u.setMood(max(working, random.IntN(moods+3)-3))
		case dice < 88:
			w.Lead(shard, false)
			w.wait(time.Duration(random.IntN(2000)) * time.Millisecond)
			w.Lead(shard, true)
		case dice < 92:
			w.Crash()
			w.Start()
		case dice < 96:
			w.update("a", change{Paused: new(random.IntN(3) == 0), RateLimit: new(random.IntN(3) * 40)})
		default:
			w.Full.Store(true)
			w.wait(3 * time.Second)
			w.Full.Store(false)
		}
		w.wait(time.Duration(random.IntN(700)) * time.Millisecond)
	}
	u.setMood(working)
	w.update("a", change{Paused: new(false)})
	w.wait(2 * time.Minute)
	good[0] = append(good[0], "last") // a refusal stands only once the target has accepted another message
	w.alarms(0, "last")
	w.wait(2 * time.Minute)
	for shard := range good {
		if !slices.Equal(u.first[shard], good[shard]) {
			w.Errorf("shard %d has delivered\n%s, want\n%s", shard, u.first[shard], good[shard])
		}
	}
	if dead, s := w.deadLetters("a"), w.status("a"); !slices.Equal(slices.Sorted(strings.FieldsSeq(dead)), slices.Sorted(slices.Values(bad))) || s.Lag != 0 || s.Gaps != 0 {
		w.Errorf("the dead letters are %s, want %s; %+v", dead, bad, s)
	}
}
