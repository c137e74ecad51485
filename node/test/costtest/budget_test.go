//go:build !race

package costtest

import (
	"bytes"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"text/tabwriter"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/suite"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

var rewrite = flag.Bool("rewrite", false, "write the measured costs to "+budgetFile)

const (
	budgetFile = "testdata/budget.txt"
	// tolerance is the share by which a count may exceed its budget.
	tolerance = 0.02
	// slack is the share by which a count may stay below its budget before that is outdated. It is larger, because the
	// allocations of a cluster vary by more than 2 % between machines.
	slack = 0.06

	fleetSize = 1024
	batchSize = 64
	// crowd is the number of other endpoints in memory. With so many, the shell unloads a sleeping device
	// right after its message, as it does on a busy node.
	crowd = 4096
	// sleep is longer than the time for which the shell keeps an idle endpoint in memory.
	sleep = 12 * time.Second
)

// counts has one number for each of the columns.
type counts [6]float64

// allocatedBytes is the index of that column.
const allocatedBytes = 1

var columns = [...]string{"allocations", "allocated-bytes", "store-reads", "keys-written", "bytes-written", "bytes-between-nodes"}

// TestBudget fails if a count rises above its budget. It also fails if a count falls, so that the gain is recorded
// and cannot be lost again unnoticed. The counts are per message, summed over all nodes.
func TestBudget(t *testing.T) {
	// A garbage collection would empty the pools of reusable objects, and so would a change of processor.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	budget := readBudget(t)
	var table bytes.Buffer
	rows := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(rows, "message\t"+strings.Join(columns[:], "\t"))
	for _, nodes := range []int{1, 3} {
		for _, kind := range []struct {
			name    string
			mapping string
			message func(*device) *coap.Message
			prepare func(*cluster) // may be nil
		}{
			{"update", "", (*device).update, nil},
			{"send", "", (*device).send, nil},
			{"send-with-rule", "", (*device).send, (*cluster).addRule},
			{"send-subscribed", "", (*device).send, (*cluster).subscribe},
			{"send-of-8", "", (*device).sendEight, nil},
			{"upload-of-96", "", (*device).upload, nil},
			{"notification", `,"autoObserve":true`, (*device).notification, nil},
		} {
			row := fmt.Sprintf("%s-%d-nodes", kind.name, nodes)
			t.Run(row, func(t *testing.T) {
				if row != "send-1-nodes" && !*rewrite {
					suite.Integration(t)
				}
				var cost counts
				synctest.Test(t, func(t *testing.T) { cost = measure(t, nodes, kind.mapping, kind.message, kind.prepare) })
				runtime.GC()
				fmt.Fprint(rows, row)
				for i, count := range cost {
					fmt.Fprintf(rows, "\t%.2f", count)
					if allowed := budget[row][i]; !*rewrite && (count > allowed*(1+tolerance)+0.01 || count < allowed*(1-slack)-0.01) {
						t.Errorf("%s: %.2f, but the budget is %.2f. If the change is intended, run this test with -rewrite.", columns[i], count, allowed)
					}
				}
				fmt.Fprintln(rows)
			})
		}
	}
	check(t, rows.Flush())
	t.Logf("the cost of a message:\n%s", &table)
	if *rewrite && !t.Failed() {
		check(t, os.WriteFile(budgetFile, table.Bytes(), 0o644))
	}
}

func readBudget(t *testing.T) map[string]counts {
	text, err := os.ReadFile(budgetFile)
	check(t, err)
	budget := map[string]counts{}
	for _, line := range slices.Collect(strings.Lines(string(text)))[1:] {
		fields := strings.Fields(line)
		var row counts
		for i := range row {
			row[i], err = strconv.ParseFloat(fields[1+i], 64)
			check(t, err)
		}
		budget[fields[0]] = row
	}
	return budget
}

// measure returns the cost of a message from a sleeping device. mapping is added to the mapping of the temperature.
func measure(t *testing.T, nodes int, mapping string, message func(*device) *coap.Message, prepare func(*cluster)) (cost counts) {
	<-time.After(time.Until(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))) // the simulated clock begins in 2000
	c := newCluster(t, nodes, recordTemperature(t, mapping))
	if prepare != nil {
		prepare(c)
	}
	fleet := make([]*device, fleetSize)
	for n := range fleet {
		fleet[n] = connect(c, n)
	}
	c.settle()
	c.round(fleet, (*device).register)
	// The first rounds create the series, fill the caches, and bring the records to their lasting size.
	for range 3 {
		c.round(fleet, message)
	}
	var samples [len(cost)][]float64
	for range 5 {
		for i, count := range c.round(fleet, message) {
			samples[i] = append(samples[i], count)
		}
	}
	for i := range cost {
		slices.Sort(samples[i])
		cost[i] = samples[i][len(samples[i])/2]
	}
	// In most rounds, some store allocates a larger memtable or log buffer.
	cost[allocatedBytes] = samples[allocatedBytes][0]
	return cost
}

func recordTemperature(t *testing.T, more string) *devicetype.Set {
	objects := model.Core().Objects()
	o := objects[slices.IndexFunc(objects, func(o *model.Object) bool { return o.ID == temperature.Object() })]
	const extreme = `{"measurement":{"type":"least{instance}","series":"heat.least","unit":"C"}}` // a type for each sensor of sendEight
	mappings, err := devicetype.ParseMappings([]byte(`{"5601":`+extreme+`,"5700":{"measurement":{"type":"heat","series":"heat.T","unit":"C"}`+more+`}}`), o)
	check(t, err)
	return devicetype.NewSet(nil, &devicetype.Uploads{
		Objects: []*model.Object{o}, Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(o): mappings},
	})
}

// addRule adds an alarm rule with a filter, which reads the temperature of every Send and raises no alarm.
func (c *cluster) addRule() {
	members, err := platform.ParseFragments([]byte(`{"name":"hot","filter":"-type:valve","path":"/3303/0/5700","observe":false,
		"levels":[{"severity":"MAJOR","above":1e9}]}`))
	check(c.t, err)
	definition, err := alarmrule.Parse(members)
	check(c.t, err)
	rules := alarmrule.NewSet(alarmrule.NewRule(definition, time.Now()))
	c.env.AlarmRules = func(time.Time, string) *alarmrule.Set { return rules }
}

// subscribe makes the shards log measurements, as they do for a subscription. Nothing reads the log.
func (c *cluster) subscribe() {
	feed.New(feed.Options{Door: owner.NewDoor(owner.Options{Env: c.env, Logger: slog.New(slog.DiscardHandler)})})
	c.env.Logged = nil // there is no background work to wake
	for shard := range ids.Shard(shardCount) {
		check(c.t, c.shell.Do(shard, func(_ time.Time, s *endpoint.Shard, _ *endpoint.Effects) {
			s.Log.Want("", changelog.Measurements)
		}, c.succeeds))
	}
	c.settle()
}

// round lets the fleet sleep, and then lets each device send one message. It returns the cost per message, which
// does not include the work of the devices.
func (c *cluster) round(fleet []*device, message func(*device) *coap.Message) (cost counts) {
	c.pass(sleep)
	for n := range crowd {
		check(c.t, c.shell.Post(ids.Endpoint(n)<<52|1, endpoint.Tick{}))
	}
	datagrams := make([][]byte, len(fleet))
	for n, d := range fleet {
		datagrams[n] = d.encrypt(message(d))
	}
	c.settle()

	before := c.counts()
	for n, d := range fleet {
		if c.guard.Receive(d.path, datagrams[n]); (n+1)%batchSize == 0 {
			c.settle()
		}
	}
	c.pass(3500 * time.Millisecond) // the store defers writes for up to three seconds
	for i, count := range c.counts() {
		cost[i] = (count - before[i]) / float64(len(fleet))
	}

	if acknowledged := c.deliver(fleet); acknowledged != len(fleet) {
		c.t.Fatalf("%d of %d messages were acknowledged", acknowledged, len(fleet))
	}
	return cost
}

// deliver hands the server's datagrams to the devices until it sends no more, and counts the acknowledgements.
func (c *cluster) deliver(fleet []*device) (acknowledged int) {
	byPath := map[wire.ReturnPath]*device{}
	for _, d := range fleet {
		byPath[d.path] = d
	}
	for done := 0; done < len(c.outbox); c.settle() {
		arrived := c.outbox[done:]
		done = len(c.outbox)
		for _, datagram := range arrived {
			if byPath[datagram.Path].receive(datagram.Payload) {
				acknowledged++
			}
		}
	}
	c.sent, c.outbox = c.sent[:0], c.outbox[:0]
	return acknowledged
}

func (c *cluster) counts() counts {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return counts{
		float64(memory.Mallocs), float64(memory.TotalAlloc),
		float64(c.reads.Load()), float64(c.keys.Load()), float64(c.written.Load()), float64(c.betweenNodes.Load()),
	}
}
