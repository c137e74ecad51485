package speed

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"dormouse/bench/api"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/timing"
)

// Case is a common kind of Send, other than one calm value. Each has a fleet of its own.
type Case string

// The cases.
const (
	OpenAlarm     Case = "alarm"     // each value matches the rule of an alarm
	SeveralValues Case = "values"    // four resources, which form one measurement
	OwnTimes      Case = "times"     // four readings of one resource, each with its time
	Webhook       Case = "webhook"   // a subscription posts each measurement
	Undefined     Case = "undefined" // the resource has no definition, which keeps an alarm open
	EightSeries   Case = "eight"     // eight sensors, each with its own type of measurement
	Upload        Case = "upload"    // 96 varying readings of one resource, each with its time
)

const (
	readings    = 4 // in a Send of OwnTimes
	webhookHost = "127.0.0.1"
)

var (
	sensor        = lwm2m.NewPath(3303, 0, 5700)
	moreResources = []uint16{5601, 5602, 5603} // of SeveralValues
)

// measurements is how many a message of the case makes.
func (c Case) measurements() int {
	switch c {
	case OwnTimes:
		return readings
	case EightSeries:
		return len(station)
	case Upload:
		return uploadReadings
	case Undefined:
		return 0
	}
	return 1
}

// alarm is the type of the alarm that each device keeps open, or "".
func (c Case) alarm() string {
	return map[Case]string{OpenAlarm: api.TooHot, Undefined: "c8y_LWM2MNoMappingFound_" + sensor.String()}[c]
}

// sendValues is the load.Options.Values of the fleet's case.
func (f *fleet) sendValues() func(device int) []lwm2m.Node {
	switch f.sends {
	case EightSeries:
		return stationValues()
	case Upload:
		return f.uploadValues()
	case SeveralValues, OwnTimes:
		return f.fourValues()
	}
	return nil
}

// fourValues returns the load.Options.Values of SeveralValues and OwnTimes.
func (f *fleet) fourValues() func(device int) []lwm2m.Node {
	yesterday := time.Now().Add(-24 * time.Hour).Truncate(time.Second)
	return func(device int) (nodes []lwm2m.Node) {
		earlier := f.values / f.size // measurements of each device
		node := func(p lwm2m.Path) lwm2m.Node {
			return lwm2m.Node{Path: p, Value: lwm2m.Float(20 + float64((device+earlier+len(nodes))%64)/8)}
		}
		if f.sends == SeveralValues {
			for _, id := range moreResources {
				nodes = append(nodes, node(lwm2m.NewPath(3303, 0, id)))
			}
			return append(nodes, node(sensor))
		}
		for i := range readings {
			nodes = append(nodes, node(sensor))
			nodes[i].At = lwm2m.Stamp(yesterday.Add(time.Duration(earlier+i) * time.Minute).UnixNano())
		}
		return nodes
	}
}

// configure gives the nodes the mappings and the subscription of the fleet's case.
func (f *fleet) configure(ctx context.Context) error {
	switch f.sends {
	case Undefined:
		return nil
	case EightSeries:
		return f.mapStation(ctx)
	case SeveralValues:
		return api.MapTemperatures(ctx, f.base(), moreResources)
	}
	switch err := api.MapTemperature(ctx, f.base()); {
	case err != nil:
		return err
	case f.sends == OpenAlarm:
		return api.AlarmAbove(ctx, f.base(), 0)
	case f.sends == Webhook:
		return f.subscribe(ctx)
	}
	return nil
}

// subscribe starts a webhook that counts its messages, and has the nodes post their measurements to it.
func (f *fleet) subscribe(ctx context.Context) error {
	listener, err := net.Listen("tcp", webhookHost+":0")
	if err != nil {
		return err
	}
	f.webhook = &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err == nil {
			f.delivered.Add(1)
		}
	})}
	go f.webhook.Serve(listener) // until close
	body := fmt.Appendf(nil, `{"name":"speed","kinds":["measurements"],"target":{"type":"webhook","url":"http://%s/"}}`, listener.Addr())
	_, err = api.Call(ctx, http.MethodPost, f.base()+"/service/lwm2m-agent/subscriptions", body)
	return err
}

// awaitDeliveries returns when the webhook, if there is one, has all measurements.
func (f *fleet) awaitDeliveries(ctx context.Context) error {
	for f.webhook != nil && int(f.delivered.Load()) < f.values {
		if time.Since(f.lastMessage) > patience {
			return fmt.Errorf("the webhook has received only %d of %d measurements after %v", f.delivered.Load(), f.values, patience)
		}
		if !timing.Sleep(ctx, firstAnswers) {
			return context.Cause(ctx)
		}
	}
	return nil
}

// checkAlarms fails unless each device has the alarm of the fleet's case.
func (f *fleet) checkAlarms(ctx context.Context) error {
	if f.sends.alarm() == "" {
		return nil
	}
	open, err := api.CountAlarms(ctx, f.base(), f.sends.alarm())
	if err == nil && open != f.size {
		return fmt.Errorf("%d of %d devices have the alarm %s, but each device must have exactly one", open, f.size, f.sends.alarm())
	}
	return err
}

func (f *fleet) close() error {
	if f.webhook != nil {
		defer f.webhook.Close()
	}
	return f.subject.close()
}
