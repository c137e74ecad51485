package demo

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"dormouse/bench/device/objects"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/timing"
)

const (
	day = 24 * time.Hour

	// A real meter checks in a few times a day. These do so often, so that a visitor's commands are soon answered.
	checkInEvery = 30 * time.Second
	awakeTime    = 4 * time.Second

	flowHistory = 30 * day // shorter than the history of totals, so that the demo starts sooner

	leakAge    = 6 * day // at the start of the demo
	leakLitres = 90      // per hour

	oldRelease, badRelease = "2.0.3", "2.1.0"
	failingModel           = "SIM-C" // cannot install any release
)

var models = []string{"SIM-A", "SIM-B", failingModel}

var (
	pathMuteSend     = lwm2m.NewPath(1, 0, 23)
	pathManufacturer = lwm2m.NewPath(3, 0, 0)
	pathModel        = lwm2m.NewPath(3, 0, 1)
	pathSerial       = lwm2m.NewPath(3, 0, 2)
	pathFirmware     = lwm2m.NewPath(3, 0, 3)
	pathBattery      = lwm2m.NewPath(3, 0, 9)
	pathDeviceType   = lwm2m.NewPath(3, 0, 17)
	pathSignal       = lwm2m.NewPath(4, 0, 2)
	pathCell         = lwm2m.NewPath(4, 0, 8)
	pathFlow         = lwm2m.NewPath(objects.Rate, 0, 5700)
	pathVolume       = lwm2m.NewPath(objects.WaterMeter, 0, 1)
)

// These are the litres that one person uses on average in each hour of the day.
var (
	workday = [24]float64{1, 0, 0, 0, 0, 2, 11, 15, 8, 4, 3, 4, 6, 5, 3, 3, 4, 7, 11, 12, 9, 7, 5, 2}
	weekend = [24]float64{2, 1, 0, 0, 0, 0, 2, 5, 12, 16, 14, 11, 11, 9, 6, 6, 6, 8, 11, 12, 9, 7, 5, 3}
)

// dial is a meter's running total at a time.
type dial struct {
	at     time.Time
	litres int64
}

// meter is the water meter of one household. It implements device.Logger, and records its total every hour.
type meter struct {
	number              int
	district, address   string
	latitude, longitude float64
	cell                int64
	start               time.Time // of the demo

	undelivered dial          // the oldest reading that the server does not have
	unsent      dial          // the reading after those of the last upload
	uploaded    chan struct{} // closed when the server has accepted the meter's history
}

// newMeter returns a meter whose history covers the two calendar months before start, and the current month.
func newMeter(number int, start time.Time) *meter {
	m := &meter{number: number, start: start, uploaded: make(chan struct{})}
	first := time.Date(start.Year(), start.Month()-2, 1, 0, 0, 0, 0, start.Location())
	m.undelivered = dial{first, 80_000 + int64(600_000*m.chance(traitTotal))}
	return m
}

func (m *meter) endpoint() string { return fmt.Sprint(endpointPrefix, m.number) }

// These are the arguments of chance for the properties of a meter that do not depend on the time.
const (
	traitTotal = iota
	traitPersons
	traitBattery
	traitSignal
	traitCheckIn
)

// chance returns a random number between 0 and 1, which is always the same for one meter and key.
func (m *meter) chance(key int64) float64 {
	return rand.New(rand.NewPCG(uint64(m.number), uint64(key))).Float64()
}

// use returns the litres that flow in the hour that begins at a time.
func (m *meter) use(from time.Time) int64 {
	pattern := &workday
	if weekday := from.Weekday(); weekday == time.Saturday || weekday == time.Sunday {
		pattern = &weekend
	}
	persons := 1 + 3*m.chance(traitPersons)
	weather := 1 + 0.06*math.Sin(float64(from.Unix())/day.Seconds()/1.9) // the same for the whole town
	litres := int64(pattern[from.Hour()] * persons * weather * (0.2 + 1.6*m.chance(from.Unix())))
	if m.number == leakingMeter && m.start.Sub(from) < leakAge {
		litres += leakLitres
	}
	return litres
}

// battery returns the battery level in percent. It stops falling at the start of the demo, so that the same
// batteries are weak however long the demo runs.
func (m *meter) battery(at time.Time) int64 {
	daysAgo := int64(max(m.start.Sub(at), 0) / day)
	if level, weak := weakBatteries[m.number]; weak {
		return level + daysAgo/2
	}
	return 78 + int64(16*m.chance(traitBattery)) + daysAgo/25
}

// signal returns the radio signal strength in dBm.
func (m *meter) signal(at time.Time) int64 {
	return -72 - int64(25*m.chance(traitSignal)+5*m.chance(at.Unix()))
}

// Install gives a device the meter's identity.
func (m *meter) Install(tree *objects.Tree) {
	tree.Put(objects.WaterMeter, &objects.Instance{})
	tree.Put(objects.Rate, &objects.Instance{})
	set(tree, pathManufacturer, lwm2m.String("Simulated Meters Ltd"))
	set(tree, pathModel, lwm2m.String(models[m.number%len(models)]))
	set(tree, pathSerial, lwm2m.String(fmt.Sprint("SIM", 24_100_000+m.number*37)))
	set(tree, pathFirmware, lwm2m.String(oldRelease))
	set(tree, pathDeviceType, lwm2m.String("Simulated water meter"))
	set(tree, pathBattery, lwm2m.Integer(m.battery(m.start)))
	set(tree, pathSignal, lwm2m.Integer(m.signal(m.start)))
	set(tree, pathCell, lwm2m.Integer(m.cell))
}

// set gives a resource a fixed value. Unlike Tree.Set, it also replaces a value that the simulator computes.
func set(tree *objects.Tree, path lwm2m.Path, value lwm2m.Value) {
	resource := objects.Resource{ID: path.Resource(), Items: []objects.Item{{Value: value}}}
	tree.Put(path.Object(), tree.Instance(path).With(resource))
}

// Readings returns the total and the flow of each undelivered hour, and the battery level and signal of each noon.
func (m *meter) Readings(now time.Time, tree *objects.Tree) (readings []lwm2m.Node) {
	// Bootstrap replaces /1/0 with an instance without Mute Send, and a device that lacks this resource must not send.
	if !tree.Exists(pathMuteSend) {
		set(tree, pathMuteSend, lwm2m.Boolean(false))
	}
	d := m.undelivered
	record := func(path lwm2m.Path, value lwm2m.Value) {
		readings = append(readings, lwm2m.Node{Path: path, Value: value, At: lwm2m.Stamp(d.at.UnixNano())})
	}
	for ; !d.at.After(now); d = (dial{d.at.Add(time.Hour), d.litres + m.use(d.at)}) {
		record(pathVolume, cubicMetres(d.litres))
		if m.start.Sub(d.at) < flowHistory {
			record(pathFlow, lwm2m.Float(float64(m.use(d.at.Add(-time.Hour)))))
		}
		if d.at.Hour() == 12 {
			record(pathBattery, lwm2m.Integer(m.battery(d.at)))
			record(pathSignal, lwm2m.Integer(m.signal(d.at)))
		}
	}
	m.unsent = d
	flow := float64(m.use(d.at.Add(-time.Hour)))
	restOfHour := flow * min(d.at.Sub(now).Hours(), 1)
	set(tree, pathVolume, cubicMetres(d.litres-int64(restOfHour))) // for Reads and notifications
	set(tree, pathFlow, lwm2m.Float(flow))
	if !m.hasUploaded() {
		// The server paces its own Reads of these objects, and would need minutes for the whole town.
		for _, object := range []uint16{1, 3, 4} {
			readings = tree.Nodes(readings, lwm2m.NewPath(object, 0), now)
		}
	}
	return readings
}

func cubicMetres(litres int64) lwm2m.Value { return lwm2m.Float(float64(litres) / 1000) }

// Delivered discards the readings of the last upload.
func (m *meter) Delivered() {
	m.undelivered = m.unsent
	if !m.hasUploaded() {
		close(m.uploaded)
	}
}

func (m *meter) hasUploaded() bool { return timing.IsClosed(m.uploaded) }

// NextCheckIn gives each meter its own moment within checkInEvery, so that the meters do not wake up together.
// A meter sleeps for at least half of that interval, because the server would otherwise consider it irregular.
func (m *meter) NextCheckIn(now time.Time) time.Time {
	if m.number == silentMeter && m.hasUploaded() {
		return time.Time{}
	}
	earliest := now.Add(checkInEvery / 2)
	offset := time.Duration(m.chance(traitCheckIn) * float64(checkInEvery))
	return earliest.Add(checkInEvery - (earliest.Sub(m.start)+offset)%checkInEvery)
}
