package endpoint_test

import (
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// These released types are aliases of types in other packages, into which the comparison with the last release does
// not look. The declarations below stop compiling if one of them loses a field or a method.
var (
	_ = endpoint.Effects{
		Batch: wire.Batch{}, Replies: []func(error){}, Wake: time.Time{}, Failed: error(nil),
		Signposts: []endpoint.Signpost{{Sign: wire.Sign{}, Clear: true}},
		Sends:     []endpoint.Send{{Path: wire.ReturnPath{}, Payload: []byte{}}},
		Notices: []endpoint.Notice{{
			Kind: endpoint.Sent, Endpoint: ids.Endpoint(0), Name: "", Detail: "",
			Refused: &endpoint.Refused{
				Path: wire.ReturnPath{}, Name: "", Identity: "", Known: true, Tenant: "", Why: "", Proof: "", Asked: "",
			},
		}},
	}
	_                                   = []func(*endpoint.Effects){(*endpoint.Effects).Reset, (*endpoint.Effects).Committed}
	_                                   = endpoint.Attributes{Path: lwm2m.Path{}, Text: "", Pending: true, Auto: true}
	_ func(*endpoint.Attributes) string = (*endpoint.Attributes).Values
)

func TestNoticeKindsKeepTheirReleasedValues(t *testing.T) {
	released := []endpoint.NoticeKind{
		endpoint.Registered, endpoint.Replaced, endpoint.Updated, endpoint.Deregistered, endpoint.Expired,
		endpoint.RegisterRefused, endpoint.UpdateRefused, endpoint.Duplicate, endpoint.Notified,
		endpoint.NotificationOld, endpoint.NotificationBad, endpoint.ObservationEnded, endpoint.Sent,
		endpoint.SendRefused, endpoint.SendPostponed, endpoint.RequestSent, endpoint.RequestTimedOut,
		endpoint.OperationSuccessful, endpoint.OperationFailed, endpoint.OperationPending, endpoint.StrayMessage,
		endpoint.ValuesFull, endpoint.ReportFailed, endpoint.Removed, endpoint.SessionBegun, endpoint.SessionEnded,
		endpoint.RecordRefused, endpoint.AddressMoved, endpoint.PlainRefused, endpoint.SuspendedRefused,
		endpoint.Probed, endpoint.BootstrapStarted, endpoint.BootstrapDone, endpoint.BootstrapFailed,
		endpoint.BootstrapResumed, endpoint.BootstrapRefused, endpoint.BootstrapRejected,
	}
	for i, kind := range released {
		if int(kind) != i+1 {
			t.Errorf("%s has the value %d, want %d: add new kinds at the end", kind, kind, i+1)
		}
	}
}
