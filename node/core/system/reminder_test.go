package system

import (
	"reflect"
	"testing"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

func TestReminderIsGolden(t *testing.T) {
	c, want := Change{By: &access.Principal{Tenant: "management"}}, wire.Batch{}
	c.putReminder(0x0102, []byte(`{}`))
	want.Put(wire.ClassMeta, []byte("reminder management\x00\x00\x00\x00\x00\x00\x00\x01\x02"), []byte("\x01{}"))
	if !reflect.DeepEqual(c.Batch, want) {
		t.Errorf("got %v, want %v", c.Batch, want)
	}
}
