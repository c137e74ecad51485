package records

import (
	"slices"
	"strings"
	"testing"

	"dormouse/codec/wire"
)

func TestTheDeclarationsAreComplete(t *testing.T) {
	if err := Declared.Check(); err != nil {
		t.Error(err)
	}
}

func TestCheckFindsWhatARowLacks(t *testing.T) {
	for want, spoil := range map[string]func(*Row){
		"":                                      func(*Row) {},
		"must say what Move does with them":     func(r *Row) { r.On[Move] = Action{} },
		"need a hook or a package for Delete":   func(r *Row) { r.On[Delete] = custom },
		"for Erase, because generic code":       func(r *Row) { r.On[Erase] = drop },
		"for Delete, because generic code":      func(r *Row) { r.Key = TenantFirst },
		"for Recover, because generic code":     func(r *Row) { r.Sealed = true },
		"must be dropped by Takeover":           func(r *Row) { r.On[Takeover] = keep },
		"need a Quota":                          func(r *Row) { r.Quota = 0 },
		"need a Label":                          func(r *Row) { r.Label = Label{} },
		"need a Bound":                          func(r *Row) { r.Bound.Rule = "" },
		"not in wire.StateClasses":              func(r *Row) { r.Class = wire.ClassLog },
		"the name or the keys of an earlier":    func(r *Row) { r.Kind = "served" },
		"a Kind with which another Kind begins": func(r *Row) { r.Kind = "plain" },
	} {
		row := Row{
			Name: "notes", Class: wire.ClassMeta, Kind: "note ", Key: DeviceOnly,
			On: ofDevice.except(On{Move: keep, Replace: keep, Erase: keep, Recover: copied}), Quota: DeviceState, Label: labelValues, Bound: onePerDevice,
		}
		spoil(&row)
		err := NewTable(append(slices.Clone(Declared.Rows()), row)).Check()
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	err := NewTable(Declared.Rows()[1:]).Check()
	if err == nil || !strings.Contains(err.Error(), "the class 'c' has no row") {
		t.Errorf("without a class: %v", err)
	}
}

func TestFindTakesTheLongestKind(t *testing.T) {
	for key, want := range map[string]string{
		"backup": "time of the last backup", "backup began": "beginning of the last backup", "backup/12345678": "marks of backups",
		"plain gate 12345678": "interim gates of plain bootstrap", "plain": "", "": "",
	} {
		got := ""
		row := Declared.Find(wire.ClassMeta, []byte(key))
		if row != nil {
			got = row.Name
		}
		if got != want {
			t.Errorf("%q belongs to %q, want %q", key, got, want)
		}
	}
}

func TestWithoutDisablesOneAction(t *testing.T) {
	count := func(table Table) int { return len(slices.Collect(table.Generic(Move, Drop))) }
	table, ok := Declared.Without("relations", Move)
	if !ok || count(table) != count(Declared)-1 {
		t.Errorf("a move drops %d of %d rows", count(table), count(Declared))
	}
	table, ok = Declared.Without("queued operations", Delete)
	if !ok || table.Runs(Delete, "operations") || !table.Runs(Takeover, "operations") || !Declared.Runs(Delete, "operations") {
		t.Error("the hook must stop in exactly one life cycle of the new table")
	}
	_, ok = Declared.Without("users", RemoveTenant)
	if ok {
		t.Error("the work of a package was reported as disabled")
	}
}

func TestCheckHooksFindsMissingAndUndeclaredHooks(t *testing.T) {
	table := NewTable([]Row{{Name: "notes", On: On{Move: drop.by("operations")}}})
	for want, provided := range map[string][]Hook{
		"": {{"operations", []LifeCycle{Move}}},
		`the records "notes" name the hook "operations" for Move, which does not exist`: {{"operations", []LifeCycle{Delete}}},
		`no row of package records names the hook "notes" for [Move]`:                   {{"operations", []LifeCycle{Move}}, {"notes", []LifeCycle{Move}}},
	} {
		got := ""
		if err := table.CheckHooks(provided); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
