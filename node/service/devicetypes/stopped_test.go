package devicetypes_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes/devicetypestest"
)

// The first report fails, which leaves the same records as a crash after the commit of the change.
func TestInterruptedReportOfAnInheritedMappingIsRepeated(t *testing.T) {
	s := devicetypestest.New()
	management := client{t, s, &access.Principal{Tenant: access.Management, User: "ann", Permissions: access.ProtocolWrite}}
	var reports []string
	var failure error
	s.ListTenantsWith(func() ([]string, error) { return []string{"", "acme"}, nil })
	s.ReportStoppedWith(func(_ context.Context, object uint16, stopped map[string][]string) error {
		if failure == nil {
			reports = append(reports, fmt.Sprint(object, stopped))
		}
		return failure
	})
	management.put(devicetypestest.Pump)
	for _, failure = range []error{errors.New("the node has stopped"), nil} {
		management.mapped(lwm2m.V1_0, named("pressure"))
		management.mapped(lwm2m.V1_0, `{}`)
		failure = nil
		for range 3 {
			if err := s.ReportOverdue(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if got := fmt.Sprint(reports); got != "[40000 map[acme:[Pressure (1)]]]" {
			t.Errorf("the reports are %s", got)
		}
		reports = nil
	}
}
