package demo

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"time"

	"dormouse/bench/device/secure"
)

// district is a part of the invented town. The folder config has a group with the same name.
type district struct {
	name        string
	north, east float64 // metres from the centre of the town
	bearing     float64 // the direction of its parallel streets, in radians
	streets     []string
}

var districts = []district{
	{"Old Town", 0, 0, 0.2, []string{"Market Street", "Church Lane", "Castle Street", "Bakers Row", "Bridge Street", "Well Lane", "Tower Walk"}},
	{"Riverside", -700, 1500, -0.5, []string{"Mill Lane", "Ferry Road", "Willow Walk", "Quay Street", "Heron Way"}},
	{"Hillside", 1200, 900, 0.7, []string{"Beacon Road", "Quarry Lane", "Ridge Way"}},
	{"Orchards", 300, -1500, 1.2, []string{"Hazel Grove", "Cherry Lane", "Pear Tree Close", "Walnut Avenue", "Bramble Way"}},
}

const (
	housesPerStreet = 10
	endpointPrefix  = "sim-"

	centreLatitude, centreLongitude = 52.93, 9.72
	metresPerDegree                 = 111_200
)

// These are the numbers of the meters with a fault.
const (
	silentMeter  = 3 // among the first to register, so that it is missed as early as possible
	leakingMeter = 76
)

// weakBatteries maps the number of a meter to its battery level at the start of the demo.
var weakBatteries = map[int]int64{silentMeter: 6, 41: 17, 98: 12, 133: 18, 164: 9, 187: 15}

// town lists the meters in the order of their numbers.
type town []*meter

// newTown returns the town at the start of the demo. Its inhabitants live in the time zone of start.
func newTown(start time.Time) (t town) {
	for cell, d := range districts {
		for row, street := range d.streets {
			for house := range housesPerStreet {
				m := newMeter(len(t), start)
				m.district = d.name
				m.address = fmt.Sprint(street, " ", house+1)
				m.cell = int64(4101 + cell)
				m.latitude, m.longitude = d.position(row, house)
				t = append(t, m)
			}
		}
	}
	return t
}

// position returns where a house stands. Odd and even houses are on opposite sides of their street.
func (d district) position(street, house int) (latitude, longitude float64) {
	along := float64(house-housesPerStreet/2) * 60
	across := float64(street-len(d.streets)/2)*130 + float64(house%2)*35
	sin, cos := math.Sincos(d.bearing)
	north := d.north + along*sin + across*cos
	east := d.east + along*cos - across*sin
	return centreLatitude + north/metresPerDegree, centreLongitude + east/metresPerDegree/math.Cos(centreLatitude*math.Pi/180)
}

// find returns the meter with an endpoint name, which must exist.
func (t town) find(endpoint string) *meter {
	return t[slices.IndexFunc(t, func(m *meter) bool { return m.endpoint() == endpoint })]
}

// spreadsheet returns the CSV file for `dormouse devices import`.
func (t town) spreadsheet(keys secure.Credentials) []byte {
	var b bytes.Buffer
	b.WriteString("endpoint id,NAME,type,PATH,attr.address,latitude,longitude,securityMode,lwm2m psk_id,lwm2m psk_key," +
		"awakeTimeRegistrationParameter,enableResourceLevelTimestamp,autoManageAvailabilityRequiredInterval,availabilityRequiredInterval\n")
	for _, m := range t {
		availability := "true,"
		if m.number == silentMeter {
			availability = "false,1" // lost after one minute instead of three
		}
		key := keys.Of(m.endpoint())
		fmt.Fprintf(&b, "%s,Simulated meter %03d,simulated-meter,%s,%s,%.5f,%.5f,PSK,%s,%x,%d,true,%s\n",
			m.endpoint(), m.number, m.district, m.address, m.latitude, m.longitude, key.Identity, key.Key, awakeTime.Milliseconds(), availability)
	}
	return b.Bytes()
}
