package platform

import (
	"cmp"
	"encoding/json"
)

// Names of the collections' lists.
const (
	ManagedObjects  = "managedObjects"
	Operations      = "operations"
	CredentialsList = "credentials"
	Values          = "values"
)

// Bounds of a page.
const (
	DefaultPageSize = 5
	MaxPageSize     = 2000
)

// Collection is one page of a list: its links, its statistics, and its items
// as raw JSON.
type Collection struct {
	Name             string // of the list
	Self, Next, Prev string // "" for none
	CurrentPage      int64  // from 1
	PageSize         int64
	WithPages        bool  // show totalPages
	WithElements     bool  // show totalElements
	TotalElements    int64 // of all pages
	Items            []json.RawMessage
}

// TotalPages is the number of pages that TotalElements fill.
func (c *Collection) TotalPages() int64 {
	if c.PageSize <= 0 {
		return 0
	}
	return (c.TotalElements + c.PageSize - 1) / c.PageSize
}

// AppendCollection appends the page.
func AppendCollection(dst []byte, c *Collection) []byte {
	dst = AppendCollectionStart(dst, c)
	for i, item := range c.Items {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, item...)
	}
	return append(dst, CollectionEnd...)
}

// CollectionEnd follows the last item of a page.
const CollectionEnd = "]}"

// AppendCollectionStart appends the part of a page that precedes its first item. It ignores c.Items.
func AppendCollectionStart(dst []byte, c *Collection) []byte {
	o := newObject(dst)
	o.text("self", c.Self)
	o.optional("next", c.Next)
	o.optional("prev", c.Prev)
	o.name("statistics")
	s := newObject(o.buf)
	s.integer("currentPage", c.CurrentPage)
	s.integer("pageSize", c.PageSize)
	if c.WithPages {
		s.integer("totalPages", c.TotalPages())
	}
	if c.WithElements {
		s.integer("totalElements", c.TotalElements)
	}
	o.buf = s.close()
	o.name(c.Name)
	return append(o.buf, '[')
}

// MaxCollection is the size in bytes of the largest response that a client reads. A page can be larger than a request.
const MaxCollection = 64 * MaxBody

// A Page decodes a response that consists of one list, with or without paging, such as {"nodes":[…]}.
type Page[T any] struct {
	Items      []T
	Self       string
	Next       string // the link to the next page; empty on the last page
	Prev       string // the link to the previous page; empty on the first page
	Statistics PageStatistics
}

// PageStatistics says which page of a collection a response holds. The totals are present only on request.
type PageStatistics struct {
	CurrentPage   int64 `json:"currentPage"`
	PageSize      int64 `json:"pageSize"`
	TotalPages    int64 `json:"totalPages,omitempty"`
	TotalElements int64 `json:"totalElements,omitempty"`
}

// UnmarshalJSON implements json.Unmarshaler. The items are those of the object's only array, whatever its name.
func (p *Page[T]) UnmarshalJSON(text []byte) error {
	var members Members
	err := json.Unmarshal(text, &members)
	if err != nil {
		return err
	}
	*p = Page[T]{}
	var lists []json.RawMessage
	for name, raw := range members {
		switch {
		case name == "self":
			err = cmp.Or(err, json.Unmarshal(raw, &p.Self))
		case name == "next":
			err = cmp.Or(err, json.Unmarshal(raw, &p.Next))
		case name == "prev":
			err = cmp.Or(err, json.Unmarshal(raw, &p.Prev))
		case name == "statistics":
			err = cmp.Or(err, json.Unmarshal(raw, &p.Statistics))
		case raw[0] == '[':
			lists = append(lists, raw)
		}
	}
	if len(lists) > 1 {
		return wrongShape("the response contains several lists")
	}
	if err != nil || len(lists) == 0 { // an empty list may be null
		return err
	}
	return json.Unmarshal(lists[0], &p.Items)
}
