package suite

import (
	"fmt"
	"testing"
)

func TestEachTestIsInExactlyOnePart(t *testing.T) {
	sizes := map[string]int{}
	for i := range 300 {
		name := fmt.Sprint("TestCase", i)
		found := 0
		for _, part := range []string{"1/3", "2/3", "3/3"} {
			isIn, err := isInPart(name, part)
			isSubtestIn, _ := isInPart(name+"/subtest", part)
			if err != nil || isIn != isSubtestIn {
				t.Fatalf("%s in %s: %v, its subtest: %v, %v", name, part, isIn, isSubtestIn, err)
			}
			if isIn {
				found++
				sizes[part]++
			}
		}
		if found != 1 {
			t.Errorf("%s is in %d parts", name, found)
		}
	}
	if len(sizes) != 3 {
		t.Errorf("the parts have the sizes %v", sizes)
	}
	for _, part := range []string{"0/3", "4/3", "1/0", "2"} {
		if _, err := isInPart("TestCase", part); err == nil {
			t.Errorf("%s is accepted", part)
		}
	}
}
