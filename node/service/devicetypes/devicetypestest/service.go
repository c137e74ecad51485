// Package devicetypestest provides a device type service that needs no cluster, for use in tests.
package devicetypestest

import (
	"log/slog"

	"dormouse/actors/endpoint"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/selections"
	"dormouse/node/service/selections/selectionstest"
)

// New returns a standalone device type service for tests.
func New() *devicetypes.Service { return In(selectionstest.WithGroups(nil)) }

// In is like New for a service that declares its selections in the given registry.
func In(registry *selections.Registry) *devicetypes.Service {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{}})
	group := system.New(system.Options{Store: systemtest.New(), Door: door})
	door.Open(nil, group)
	return devicetypes.New(group, registry, slog.New(slog.DiscardHandler))
}

// Pump is a sample object definition file for object 40000, version 1.0.
const Pump = `<?xml version="1.0" encoding="UTF-8"?>
<LWM2M>
  <Object ObjectType="MODefinition">
    <Name>Pump</Name>
    <Description1>Moves water</Description1>
    <ObjectID>40000</ObjectID>
    <ObjectURN>urn:oma:lwm2m:x:40000</ObjectURN>
    <MultipleInstances>Multiple</MultipleInstances>
    <Mandatory>Optional</Mandatory>
    <Resources>
      <Item ID="1"><Name>Pressure</Name><Operations>R</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Mandatory</Mandatory><Type>Float</Type><RangeEnumeration>0..10</RangeEnumeration><Units>bar</Units><Description>at the outlet</Description></Item>
      <Item ID="2"><Name>Set Point</Name><Operations>RW</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Optional</Mandatory><Type>Float</Type><RangeEnumeration></RangeEnumeration><Units>bar</Units><Description></Description></Item>
    </Resources>
    <Description2></Description2>
  </Object>
</LWM2M>
`
