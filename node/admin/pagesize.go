package admin

import (
	"slices"
	"sync"

	"dormouse/node/api"
)

const (
	// maxPageBytes is the maximum total size of the items in one page of a response.
	maxPageBytes = 32 << 20
	// maxTableBytes is the maximum total size of the rows in a CSV or Excel response, before
	// compression.
	maxTableBytes = 64 << 20
)

// pageTooLarge is the error for a page that exceeds the size limit. The field fits is a page size that
// would stay within the limit.
type pageTooLarge struct {
	error
	fits int
}

func (e pageTooLarge) Unwrap() error { return e.error }

// refusePage returns the error for a page of results that would be too large, which suggests a smaller page
// size. The argument bound is the limit in bytes. The suggestion is computed from the number of items read
// (count) and the size in bytes of the largest item (largest).
func refusePage(bound, count, largest int) error {
	fits := max(1, min(count, bound/max(largest, 1)))
	return pageTooLarge{api.Refuse(api.ErrUnprocessable, "The requested page would be larger than %d MiB. Repeat the request with pageSize=%d.", bound>>20, fits), fits}
}

// pageBuffers holds the memory of pages that have been sent. Writing a page to fresh memory takes longer than encoding it.
var pageBuffers = sync.Pool{New: func() any { return new([]byte) }}

// maxRecycledBytes keeps the memory of an unusually large page from being held by small ones.
const maxRecycledBytes = 8 << 20

// emptyPage returns an empty buffer for the body of a page.
func emptyPage() []byte { return (*pageBuffers.Get().(*[]byte))[:0] }

// recyclePage makes a buffer available to emptyPage.
func recyclePage(buffer []byte) {
	if buffer != nil && cap(buffer) <= maxRecycledBytes {
		pageBuffers.Put(&buffer)
	}
}

// sampledItems is the number of items from whose sizes the size of a page is estimated.
const sampledItems = 16

// appendItems appends all items of a page, separated by commas. It returns a pageTooLarge error if the list was
// truncated, or if several items together exceed maxPageBytes. A page with a single item is never
// rejected for its size.
func appendItems[T any](dst []byte, list api.List[T], render func(empty []byte, one *T) []byte) ([]byte, error) {
	var item []byte
	bytes := 0
	largest := 0
	for i := range list.Items {
		if i == sampledItems { // a large page would otherwise be copied many times while it grows
			expected := bytes / sampledItems * len(list.Items)
			dst = slices.Grow(dst, min(expected+expected/8, maxPageBytes))
		}
		item = render(item[:0], &list.Items[i])
		bytes += len(item)
		largest = max(largest, len(item))
		if bytes > maxPageBytes && len(list.Items) > 1 {
			return nil, refusePage(maxPageBytes, i, largest)
		}
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, item...)
	}
	if list.Cut {
		return nil, refusePage(maxPageBytes, len(list.Items), largest)
	}
	return dst, nil
}
