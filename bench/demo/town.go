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
	{"Riverside", -230, 900, -0.4, []string{"Mill Lane", "Ferry Road", "Willow Walk", "Quay Street", "Heron Way"}},
	{"Hillside", 520, 720, 0.4, []string{"Beacon Road", "Quarry Lane", "Ridge Way"}},
	{"Orchards", 200, -880, 1.2, []string{"Hazel Grove", "Cherry Lane", "Pear Tree Close", "Walnut Avenue", "Bramble Way"}},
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

// position returns where a house stands on the globe.
func (d district) position(street, house int) (latitude, longitude float64) {
	p := d.plot(street, house)
	return centreLatitude + p.north/metresPerDegree, centreLongitude + p.east/metresPerDegree/math.Cos(centreLatitude*math.Pi/180)
}

// point is a place in metres from the centre of the town.
type point struct{ east, north float64 }

// plot returns the centre of a house. Odd and even houses are on opposite sides of their street.
func (d district) plot(street, house int) point {
	return d.beside(street, float64(house-housesPerStreet/2)*60+30, float64(house%2)*60-30)
}

// beside returns the place that is some metres along a street from its middle, and some metres to its left.
func (d district) beside(street int, along, left float64) point {
	across := float64(street-len(d.streets)/2)*130 + left
	sin, cos := math.Sincos(d.bearing)
	return point{d.east + along*cos - across*sin, d.north + along*sin + across*cos}
}

// find returns the meter with an endpoint name, which must exist.
func (t town) find(endpoint string) *meter {
	return t[slices.IndexFunc(t, func(m *meter) bool { return m.endpoint() == endpoint })]
}

// spreadsheet returns the CSV file for `dormouse devices import`.
func (t town) spreadsheet(keys, bootstrapKeys secure.Credentials, server string) []byte {
	var b bytes.Buffer
	b.WriteString("endpoint id,NAME,type,PATH,attr.address,latitude,longitude,securityMode,lwm2m psk_id,lwm2m psk_key," +
		"bootstrapSecurityMode,bootstrap psk_id,bootstrap psk_key,lwm2m server uri,registrationLifetime,defaultMaximumPeriod," +
		"awakeTimeRegistrationParameter,enableResourceLevelTimestamp,autoManageAvailabilityRequiredInterval,availabilityRequiredInterval\n")
	for _, m := range t {
		availability := "true,"
		if m.number == silentMeter {
			availability = "false,1" // lost after one minute instead of three
		}
		key := keys.Of(m.endpoint())
		account := bootstrapKeys.Of(m.endpoint())
		// Without a maximum period, only a change causes a notification.
		bootstrap := fmt.Sprintf("PSK,%s,%x,%s,%d,0", account.Identity, account.Key, server, 2*checkInEvery/time.Second)
		fmt.Fprintf(&b, "%s,Simulated meter %03d,simulated-meter,%s,%s,%.5f,%.5f,PSK,%s,%x,%s,%d,true,%s\n",
			m.endpoint(), m.number, m.district, m.address, m.latitude, m.longitude, key.Identity, key.Key, bootstrap, awakeTime.Milliseconds(), availability)
	}
	return b.Bytes()
}
