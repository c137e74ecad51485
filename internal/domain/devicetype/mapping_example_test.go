package devicetype_test

import (
	"fmt"
	"time"

	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
)

// A definition is uploaded, a resource mapped, and the device's next Send is a measurement.
func Example() {
	definitions, err := model.ReadDDF([]byte(`<LWM2M><Object ObjectType="MODefinition">
		<Name>Boiler</Name><ObjectID>33000</ObjectID><MultipleInstances>Multiple</MultipleInstances><Mandatory>Optional</Mandatory>
		<Resources><Item ID="0"><Name>Water</Name><Operations>R</Operations><MultipleInstances>Single</MultipleInstances>
			<Mandatory>Mandatory</Mandatory><Type>Float</Type><Units>Cel</Units></Item></Resources></Object></LWM2M>`))
	if err != nil {
		fmt.Println(err)
		return
	}
	boiler := definitions.Objects[0]
	mappings, err := devicetype.ParseMappings([]byte(`{"0":{
		"measurement":{"type":"c8y_Boiler","series":"c8y_Boiler.water","unit":"C"},
		"alarm":{"severity":"MAJOR","type":"boiler_hot","status":"ACTIVE","text":"The water is too hot","when":{"type":"number","rule":"greater","value":90}}}}`), boiler)
	if err != nil {
		fmt.Println(err)
		return
	}
	set := devicetype.NewSet(&devicetype.Uploads{
		Objects:  []*model.Object{boiler},
		Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(boiler): mappings},
	}, nil)

	device := &devicetype.Device{Endpoint: "boiler-1", Protocols: set, DeviceTime: true}
	nodes, err := content.Decode(lwm2m.FormatSenMLJSON, lwm2m.Path{}, []byte(`[{"bn":"/33000/0/0","bt":1769860800,"v":88},{"t":60,"v":93.5}]`),
		content.Options{Answer: true, Types: set.Registry().Types(nil)})
	if err != nil {
		fmt.Println(err)
		return
	}
	var out devicetype.MappingResult
	state := devicetype.Map(time.Date(2026, 1, 31, 12, 5, 0, 0, time.UTC), device, nodes, devicetype.MappingState{}, &out)
	for _, m := range out.Measurements {
		fmt.Println(m.At.UTC().Format(time.TimeOnly), m.Shape.Type, m.Shape.Series[0].Name, m.Values[0], m.Shape.Series[0].Unit)
	}
	for _, a := range out.Alarms {
		fmt.Println(a.At.UTC().Format(time.TimeOnly), a.Severity, a.Text)
	}
	fmt.Println("open:", state.Raised)
	// Output:
	// 12:00:00 c8y_Boiler water 88 C
	// 12:01:00 c8y_Boiler water 93.5 C
	// 12:01:00 MAJOR The water is too hot
	// open: [{boiler_hot /33000/0/0}]
}
