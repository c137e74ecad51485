package endpoint

import (
	"testing"
	"unsafe"
)

// TestSizes: every Register makes one of each. The allocator has them in classes of size,
// and what has pointers and more than 512 bytes takes a header, and longer.
func TestSizes(t *testing.T) {
	if size := unsafe.Sizeof(Registration{}); size > 512 {
		t.Errorf("a Registration takes %d bytes, at most 512 wanted", size)
	}
	if size := unsafe.Sizeof(Endpoint{}); size > 896-8-40 {
		t.Errorf("an Endpoint takes %d bytes, at most 848 wanted, because a Client adds 40", size)
	}
}
