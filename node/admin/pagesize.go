package admin

import (
	"encoding/json"

	"dormouse/node/backend"
)

const (
	// maxPageBytes bounds the items of one answer together.
	maxPageBytes = 32 << 20
	// maxTableBytes bounds the rows of a CSV or Excel table together, uncompressed.
	maxTableBytes = 64 << 20
)

// pageTooLarge is the refusal of a page, with a size that fits.
type pageTooLarge struct {
	error
	fits int
}

func (e pageTooLarge) Unwrap() error { return e.error }

// refusePage returns the refusal of a page that would exceed bound bytes, with a page size that
// fits. count items were read, and the largest of them has largest bytes.
func refusePage(bound, count, largest int) error {
	fits := max(1, min(count, bound/max(largest, 1)))
	return pageTooLarge{backend.Refuse(backend.ErrUnprocessable, "This page would have more than %d MiB: ask with pageSize=%d.", bound>>20, fits), fits}
}

// renderItems renders all items of a page, or refuses it. A page of one item is never refused.
func renderItems[T any](list backend.List[T], render func(*T) []byte) (items []json.RawMessage, err error) {
	bytes, largest := 0, 0
	for i := range list.Items {
		item := render(&list.Items[i])
		items = append(items, item)
		bytes += len(item)
		largest = max(largest, len(item))
		if bytes > maxPageBytes && len(list.Items) > 1 {
			return nil, refusePage(maxPageBytes, i, largest)
		}
	}
	if list.Cut {
		return nil, refusePage(maxPageBytes, len(items), largest)
	}
	return items, nil
}
