package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/replacement"
	"dormouse/node/service/recovery"
)

// play performs steps such as "replace a b", "undo a" and "delete a", which are separated by commas.
func (w *world) play(steps string) {
	ctx := w.t.Context()
	for step := range strings.SplitSeq(steps, ", ") {
		words := strings.Fields(step)
		switch words[0] {
		case "replace":
			_, err := w.Fleet.Replace(ctx, w.id(words[1]), w.id(words[2]), time.Time{})
			w.step(err)
		case "undo":
			w.step(w.Fleet.UndoReplacement(ctx, w.id(words[1]), false))
		case "rekey":
			w.setKey(words[1], "second")
		case "delete":
			w.remove(w.id(words[1]))
		case "delete-at-level-7": // that level stored no record of a deletion
			w.remove(w.id(words[1]))
			w.forgetDeletion()
		case "suspend":
			w.step(w.Fleet.Suspend(ctx, w.id(words[1]), true))
		case "backup":
			w.backUp()
		default:
			w.t.Fatal(step)
		}
	}
}

// replacements returns a device's predecessor after "<" and its successor after ">", its groups, and its suspension.
func (w *world) replacements(name string) string {
	show := func(sign string, other *replacement.Other) string {
		if other == nil {
			return ""
		}
		return sign + other.Endpoint + strings.TrimPrefix(string(other.State), "completed")
	}
	view := must(w.Fleet.Replacement(w.t.Context(), w.id(name)))
	text := fmt.Sprint(name, show("<", view.Replaces), show(">", view.ReplacedBy), w.paths(w.id(name)))
	if must(w.Fleet.Registration(w.t.Context(), w.id(name))).Suspended {
		text += " suspended"
	}
	return text
}

func TestBothSidesOfAReplacementAgree(t *testing.T) {
	const replaced, undone = "a>b[South] suspended, b<a[South], c[]", "a[South], b[], c[]"
	for steps, want := range map[string]string{
		"backup, replace a b, delete a":                                 replaced,
		"backup, replace a b, delete b":                                 replaced,
		"backup, replace a b, delete-at-level-7 a":                      replaced,
		"backup, replace a b, delete-at-level-7 b":                      replaced,
		"replace a b, backup, undo a, replace a c, delete-at-level-7 a": "a>c[South] suspended, b[], c<a[South]",
		"backup, replace a b, delete a, delete b":                       "a[South] suspended, b[], c[]",
		"replace a b, backup, delete a":                                 replaced,
		"replace a b, backup, delete a, delete b":                       replaced,
		"replace a b, backup, undo a, replace a b, delete a":            replaced,
		"replace a b, backup, undo a, replace a b, delete b":            replaced,
		"replace a b, backup, undo a, delete a":                         undone,
		"replace a b, backup, undo a, delete b":                         undone,
		"replace a b, backup, delete b, undo a":                         undone,
		"replace a b, backup, undo a, rekey a, delete a":                "a[South] suspended, b[], c[]",
		"replace a b, backup, undo a, replace a c, delete a":            "a>c[South] suspended, b[], c<a[South]",
		"backup, replace a b, replace b c, delete b":                    "a>b[South] suspended, b<a>c[South] suspended, c<b[South]",
		"replace a b, replace b c, backup, delete b, undo a":            "a[South], b>c[] suspended, c<b[South]",
	} {
		for _, isInterrupted := range []bool{false, true} {
			t.Run(fmt.Sprint(steps, ", interrupted ", isInterrupted), func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.add(meter("a"), "South")
					w.add(meter("b"))
					w.add(meter("c"))
					w.play(steps)
					if isInterrupted {
						j := w.job()
						j.Cluster = cutOff{j.Cluster, 0}
						must(j.Preview(w.t.Context(), all))
						_, err := j.Run(w.confirming(recovery.ConfirmUnverifiedKeys))
						w.equal("the run was interrupted", err != nil, true)
					}
					for _, o := range w.run(w.job(), all, recovery.ConfirmUnverifiedKeys).Remarkable {
						w.equal("the notes", o.Notes, "[]")
						w.equal("the announced suspension", o.IsSuspended, strings.HasSuffix(w.replacements(o.Name), "suspended"))
					}
					w.equal("the devices", w.replacements("a")+", "+w.replacements("b")+", "+w.replacements("c"), want)
				})
			})
		}
	}
}

func TestAnUndoResumesARecoveredDeviceUnlessItHasAnotherReason(t *testing.T) {
	for steps, want := range map[string]string{
		"backup, replace a b, delete a":                                 "a[]",
		"backup, replace a b, delete-at-level-7 a":                      "a[]",
		"replace a b, backup, delete a":                                 "a[]",
		"replace a b, backup, undo a, replace a c, delete a":            "a[]",
		"suspend a, backup, replace a b, delete a":                      "a[] suspended",
		"backup, suspend a, replace a b, delete a":                      "a[] suspended",
		"backup, rekey a, replace a b, delete a":                        "a[] suspended",
		"replace a b, backup, rekey a, delete a":                        "a[] suspended",
		"replace a b, backup, undo a, suspend a, replace a c, delete a": "a[] suspended",
	} {
		t.Run(steps, func(t *testing.T) {
			inWorld(t, func(w *world) {
				for _, name := range []string{"a", "b", "c"} {
					w.add(meter(name))
				}
				w.play(steps)
				w.run(w.job(), all, recovery.ConfirmUnverifiedKeys)
				w.equal("suspended before the undo", strings.HasSuffix(w.replacements("a"), "suspended"), true)
				w.play("undo a")
				w.equal("the device", w.replacements("a"), want)
			})
		})
	}
}
