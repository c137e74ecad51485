package api

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Relations manages the parent-child relations between managed objects. A child may have several
// parents, but can never be an ancestor of one of its parents.
type Relations interface {
	// Related lists the managed objects that have the relation r to the given object, ordered by ID.
	Related(ctx context.Context, of ids.Object, r platform.Relation, p Page) (List[platform.ManagedObject], error)
	// AddChild adds a child to a parent; r must be a relation that leads to children. Adding an
	// existing child changes nothing. AddChild returns ErrConflict if the child is an ancestor of the
	// parent.
	AddChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, consent ...string) error
	// AddChildren is AddChild for many children. After an error, any of them may have been added.
	AddChildren(ctx context.Context, parent ids.Object, r platform.Relation, children []ids.Object, consent ...string) error
	// RemoveChildren is RemoveChild for many children, and skips the objects that are not children of
	// the parent. It returns the children that it has removed, even after an error.
	RemoveChildren(ctx context.Context, parent ids.Object, r platform.Relation, children []ids.Object, consent ...string) (removed []ids.Object, err error)
	// EnsureGroup returns the ID of the device group at a path of names such as "plant/hall 3", and
	// creates the group if it does not exist. It returns ErrUnprocessable if the path is invalid.
	EnsureGroup(ctx context.Context, path string) (ids.Object, error)
	// RemoveChild removes the relation between a parent and a child. It returns ErrNotFound if the
	// relation does not exist.
	RemoveChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, consent ...string) error
}
