package definitions

import (
	"net/url"
	"reflect"
	"slices"
	"strings"

	"dormouse/codec/format"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

// Kind declares a kind of named definition. R is the stored record, C is the request that creates or changes a definition,
// and V is the definition as the API shows it. C and V have the field Name, and V also has the field Warnings, a []string.
// In C, a nil field keeps its value, and an empty one gets its default.
type Kind[R, C, V any] struct {
	Description

	// Stored declares the permission for changes, the limit, the audit view, the sealed fields and what a restore does.
	Stored *system.Kind[R]

	// Selection returns the selection of devices that a record stores, and SetBinding stores its binding. Both are nil if the
	// kind selects no devices.
	Selection  func(*R) search.Selection
	SetBinding func(*R, selections.Binding)
	// FilterOf returns the search filter that says the same as a Review.Selector. It is nil if the selector is that filter.
	FilterOf func(selector string) string
}

// Description is the part of a Kind that does not depend on its types.
type Description struct {
	// Name is a plural, such as "schedules". It names the list in the API, the folder of configuration files, and the kind in
	// the checks of such files. Noun names one definition in messages, in the IDs of routes and in the names of schemas.
	Name, Noun string
	Path       string             // the address of the list in the API
	Area       string             // the tag of the routes in the OpenAPI document
	Reads      access.Permissions // what a user needs to see the definitions
	Since      format.Level       // the first format level at which a definition may be stored

	// Fields has the JSON fields that users edit, in the order of a configuration file. The entity tag covers these. Status
	// has all other fields of V. Both have spaces between the names.
	//
	// Files give a meaning to three names: filter is a search filter, group is the ID of a group, and paused is left alone
	// unless the file has it.
	Fields, Status string

	API Documentation

	// Declare sets the remaining fields.
	Record, Request, Item reflect.Type // R, C and V
	Selects               bool         // the records have a selection
	Mode                  search.Mode  // the mode of that selection
}

// Documentation holds the texts of a kind in the OpenAPI document.
type Documentation struct {
	List, Create, Get, Change, Remove string // the summaries of the routes, without a full stop
	Example, ChangeExample            string // request bodies that create and change a definition; tests send them

	// RequestNotes and ItemNotes describe fields of C and V by their JSON names. The empty name stands for the whole type.
	RequestNotes, ItemNotes map[string]string
	// Enums has the values that a field can have, with spaces between them.
	Enums map[string]string
}

// declared is filled during package initialization, and is sorted by name.
var declared []*Description

// Declare makes a kind known to the API, the configuration files and the tests, and returns it. Assign the result to a
// package-level variable.
func Declare[R, C, V any](k *Kind[R, C, V]) *Kind[R, C, V] {
	k.Record = reflect.TypeFor[R]()
	k.Request = reflect.TypeFor[C]()
	k.Item = reflect.TypeFor[V]()
	k.Selects = k.Selection != nil && k.SetBinding != nil
	if k.Selects {
		k.Mode = k.Selection(new(R)).Mode
	}
	i, exists := slices.BinarySearchFunc(declared, k.Name, func(d *Description, name string) int { return strings.Compare(d.Name, name) })
	if exists {
		panic("definitions: there are two kinds " + k.Name)
	}
	declared = slices.Insert(declared, i, &k.Description)
	return k
}

// Declared returns the kinds of all packages in the program, sorted by name. The list is complete only after package
// initialization. The caller must not change it.
func Declared() []*Description { return declared }

// Address returns the address of one definition in the API.
func (d *Description) Address(name string) string { return d.Path + "/" + url.PathEscape(name) }

// IsEdited reports whether users edit the JSON field with the given name.
func (d *Description) IsEdited(field string) bool {
	return slices.Contains(strings.Fields(d.Fields), field)
}

// NameOf returns the name in a kind's request or item.
func NameOf[T any](value *T) string {
	return reflect.ValueOf(value).Elem().FieldByName("Name").String()
}

func warningsOf[V any](item *V) *[]string {
	return reflect.ValueOf(item).Elem().FieldByName("Warnings").Addr().Interface().(*[]string)
}
