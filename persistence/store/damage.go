package store

import (
	"errors"
	"fmt"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/util/errortext"

	"github.com/cockroachdb/pebble/v2"
)

// ErrDamaged indicates that files of the store are missing, truncated or corrupt. Open returns it with a text that
// tells the operator how to recover. Reads return it for the affected records, and Store.Health lists the damage.
var ErrDamaged = errors.New("the data is damaged")

// DamageError is an ErrDamaged that holds the description of the damage and the recovery advice
// separately. Neither text ends with a full stop.
type DamageError struct{ What, Cure string }

func (e *DamageError) Error() string { return fmt.Sprintf("%v: %s. %s", ErrDamaged, e.What, e.Cure) }

// Unwrap returns ErrDamaged.
func (e *DamageError) Unwrap() error { return ErrDamaged }

func damaged(what string) *DamageError {
	return &DamageError{what, "For a single node, copy everything readable with dormouse salvage --data DIR --to NEW_DIR, or return to a backup with dormouse restore. " +
		"If a cluster node does not repair itself when it runs, move its data directory away and start it empty with --join and --replace"}
}

// explainDamage converts Pebble's errors about corrupt or missing files into ErrDamaged, and returns
// other errors unchanged.
func explainDamage(err error) error {
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		return damaged(fmt.Sprintf("the file %s is missing or cannot be read", info.Path))
	}
	if pebble.IsCorruptionError(err) {
		return damaged(firstLine(err))
	}
	return err
}

// errUnreadable is the error of a read that meets damage. Unlike a DamageError, it may be shown to any tenant.
var errUnreadable = errortext.WithPublicSentence(fmt.Errorf("%w; run dormouse doctor", ErrDamaged),
	"Some of the stored data is damaged. The command dormouse doctor tells the cluster's administrator what to do.")

// WithAdvice turns the ErrDamaged of a read into a DamageError, for a node that cannot go on. It returns other
// errors unchanged.
func WithAdvice(err error) error {
	if _, hasAdvice := errors.AsType[*DamageError](err); hasAdvice || !errors.Is(err, ErrDamaged) {
		return err
	}
	return damaged("the node cannot run without some unreadable records (" + firstLine(err) + ")")
}

func explainFailedRead(err error) error {
	if pebble.IsCorruptionError(err) {
		return errUnreadable
	}
	return err
}

func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// Damage describes a damaged file of an open store.
type Damage struct {
	File string // the name within the data directory
	What string // completes "the file NAME …"

	// Shards lists the shards of which some records may be unreadable.
	Shards []ids.Shard
	// AffectsNode is true if copies of these shards cannot repair the damage, because it affects what only this
	// node has: its manifest, its logs, its identity or its Raft votes.
	AffectsNode bool

	span keySpan
}

func (d Damage) String() string { return "the file " + d.File + " " + d.What }

// Err returns the damage as a DamageError.
func (d Damage) Err() error { return damaged(d.String()) }
