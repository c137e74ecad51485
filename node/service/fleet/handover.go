package fleet

import (
	"context"
	"encoding/json"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// attributesField is the JSON field with which a change of a device's configuration changes its attributes.
const attributesField = "attributes"

// handover is what changes in the commit in which a device joins a group. No message of the device then finds it in the groups
// of two customers, in neither, or with the wrong customer's attributes.
//
// A node of release 0.7.0 ignores a handover, and so does one that finds the device in the group already. The caller must
// then make the changes one by one.
type handover struct {
	Leaves     ids.Object      `json:"leaves,omitempty"`     // a group
	Attributes json.RawMessage `json:"attributes,omitempty"` // the value of attributesField
	Path       string          `json:"path,omitempty"`       // for the device's configuration
}

// handOver adds a device to a group, and takes it out of the group with.Leaves. It reports whether it has also stored the
// attributes and the path.
func (f *Fleet) handOver(ctx context.Context, device, group ids.Object, with handover, consent api.Consent) (isComplete bool, err error) {
	links := []api.ConfigLink{{Group: group, Member: device}}
	if with.Leaves != 0 {
		links = append(links, api.ConfigLink{Group: with.Leaves, Member: device, Removed: true})
	}
	err = f.protectData(ctx, platform.ChildAssets, links, consent, func(ctx context.Context) error {
		old := groups.Link{Object: device, Relation: platform.AssetParents, Other: with.Leaves}
		graph := f.request().graph()
		stamp, err := graph.Stamp(old)
		if err != nil {
			return err
		}
		mayBeAncestor, err := graph.HasChildren(device)
		if mayBeAncestor {
			err = f.noCircle(group, device)
		}
		if err == nil {
			isComplete, err = f.link(ctx, group, platform.ChildAssets, device, with)
		}
		if err != nil || stamp == 0 {
			return err
		}
		if !isComplete {
			_, err = unrelate.Call(ctx, f, linkArgs{Link: old})
		}
		if unlessGone(err) != nil {
			return err
		}
		f.tidy(ctx, old.Reverse(), stamp)
		return nil
	})
	return isComplete, err
}

// writeWithHandover is like writeAbout, and makes the changes of a handover in the same commit. The caller must have locked
// the object.
func (f *Fleet) writeWithHandover(ctx context.Context, at owner.Here, id ids.Object, with handover, put func(*wire.Batch, *changelog.Subject)) error {
	write := func(b *wire.Batch, device *changelog.Subject) {
		put(b, device)
		if with.Leaves != 0 {
			old := groups.Link{Object: id, Relation: platform.AssetParents, Other: with.Leaves}
			b.Delete(wire.ClassRelation, old.Key())
			logRelation(b, device, changelog.RelationRemoved, old)
		}
	}
	if with.Attributes == nil && with.Path == "" {
		return f.writeAbout(ctx, at, id, write)
	}
	fragments, err := f.fragmentsForAttributes(ctx, id, with.Attributes)
	if err != nil {
		return err
	}
	return at.Tell(ctx, id.Endpoint(), func(reply func(error)) endpoint.Event {
		return f.restrictToTenant(&endpoint.SetFragments{Fragments: fragments, Path: with.Path, Also: write, Reply: reply})
	})
}

// fragmentsForAttributes returns the validated fragments that store a value of attributesField, which may be nil, in a device.
func (f *Fleet) fragmentsForAttributes(ctx context.Context, id ids.Object, value json.RawMessage) (platform.Fragments, error) {
	if value == nil {
		return nil, nil
	}
	device, err := f.Object(ctx, id)
	if err != nil {
		return nil, err
	}
	fragments, faults := provision.ChangeDetails(device.Fragments, platform.Fragments{{Name: attributesField, Raw: value}}.Append(nil))
	if len(faults) > 0 {
		return nil, api.RefuseFaults(faults)
	}
	change, err := f.validateAttributes(platform.ObjectChange{Fragments: fragments}, device.Fragments.Get(attributes.Fragment))
	return change.Fragments, err
}
