package listing

import "dormouse/node/api"

// Pager cuts a page out of a list that is visited in order.
type Pager[T any] struct {
	Page api.Page
	List *api.List[T] // gets what is found

	seen  int64  // items that passed the filter
	bytes int    // of the items on the page, as far as AddSized was told
	last  string // cursor of the page's last item
}

// Wanted reports that the next item belongs on the page.
func (p *Pager[T]) Wanted() bool {
	return (p.Page.Cursor != "" || p.seen >= p.Page.Skip) && !p.full()
}

func (p *Pager[T]) full() bool {
	return len(p.List.Items) == p.Page.Size || p.Page.MaxBytes > 0 && p.bytes >= p.Page.MaxBytes
}

// Before takes note of an item that the cursor has passed: where the total is
// wanted a list is visited from its beginning. More always come.
func (p *Pager[T]) Before() (more bool) {
	if p.Page.Total {
		p.seen++
		p.List.Total = p.seen
	}
	return true
}

// Pass counts an item that is not on the page; false ends the visit. The first
// one behind a full page shows that there is a next one.
func (p *Pager[T]) Pass() (more bool) {
	if p.full() {
		p.List.Cursor, p.List.Cut = p.last, len(p.List.Items) < p.Page.Size
	}
	p.seen++
	if p.Page.Total {
		p.List.Total = p.seen
	}
	return p.Page.Total || !p.full()
}

// Add takes an item with the cursor behind it.
func (p *Pager[T]) Add(item T, cursor func() string) (more bool) { return p.AddSized(item, 0, cursor) }

// AddSized is Add for an item whose bytes count for Page.MaxBytes.
func (p *Pager[T]) AddSized(item T, bytes int, cursor func() string) (more bool) {
	if !p.Wanted() {
		return p.Pass()
	}
	p.bytes += bytes
	p.List.Items = append(p.List.Items, item)
	p.seen++
	if p.Page.Total {
		p.List.Total = p.seen
	}
	if p.full() {
		p.last = cursor()
	}
	return true
}

// Expected returns how many items a list must visit for a page, if all of them pass its filter. See [Each].
func Expected(p api.Page) int {
	switch {
	case p.Total:
		return All
	case p.Cursor != "":
		return p.Size + 2 // some lists begin with the cursor's own item
	}
	return int(min(p.Skip, All/2)) + p.Size + 1
}
