package peers

import "testing"

// The other nodes must not return a shard to a node that has handed it over in order to stop.
func TestStepDownTellsTheOtherNodes(t *testing.T) {
	nodes := three(t)
	stopping := nodes[2]
	stopping.StepDown(within(t))
	for _, other := range nodes[:2] {
		until(t, "the announcement", func() bool {
			mayLead, _ := other.alive(stopping.o.Self.ID)
			return !mayLead
		})
		if other.IsDown(stopping.o.Self.ID) {
			t.Errorf("node %v takes a node that is still handing over for dead", other.o.Self.ID)
		}
	}
	if err := stopping.Leave(); err != nil {
		t.Error(err)
	}
}
