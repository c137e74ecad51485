package api

import (
	"context"
	"fmt"
	"net/http"

	"dormouse/codec/platform"
)

const sensorDefinition = `<LWM2M><Object ObjectType="MODefinition"><Name>%s</Name><ObjectID>%d</ObjectID>
<MultipleInstances>Multiple</MultipleInstances><Mandatory>Optional</Mandatory><Resources>
` + floatDefinition + `</Resources></Object></LWM2M>`

// MapSensor defines an IPSO sensor object, and has the server store each of its Sensor Values (resource 5700) as a
// measurement of the type "c8y_" + name.
func MapSensor(ctx context.Context, base string, object uint16, name, unit string) error {
	definition := fmt.Appendf(nil, sensorDefinition, name, object, 5700, "Sensor Value")
	if _, err := call(ctx, http.MethodPost, base+deviceTypes, "application/xml", definition); err != nil {
		return err
	}
	mapping := fmt.Appendf(nil, `{"measurement":{"type":"c8y_%s","series":"c8y_%s.value","unit":%q}}`, name, name, unit)
	_, err := Call(ctx, http.MethodPut, fmt.Sprint(base, deviceTypes, "/", object, "/resources/5700"), mapping)
	return err
}

// CountMeasurements counts the measurements of all types.
func CountMeasurements(ctx context.Context, base string) (int, error) {
	return count(ctx, base+platform.MeasurementsPath+"?revert=false")
}
