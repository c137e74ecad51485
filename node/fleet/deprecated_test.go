package fleet

import (
	"errors"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/binaries"
	"dormouse/node/names"
	"dormouse/node/relations"
)

// The single steps of the first release still add up to a file, a relation and an external ID.
func TestDeprecatedSteps(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx, key := t.Context(), backend.IdempotencyKey{}
		check := func(errs ...error) {
			t.Helper()
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
		}
		count := func(class wire.Class, want int) {
			t.Helper()
			if got := n.count(class); got != want {
				t.Errorf("%d records of class %c, want %d", got, class, want)
			}
		}
		parent, err := n.CreateObjectIn(ctx, n.Home(key), platform.ObjectChange{}, key)
		child, failed := n.MakeObject(ctx, 77, platform.ObjectChange{})
		check(err, failed)

		link, stamp := relations.Link{Object: parent.ID, Relation: platform.ChildAssets, Other: child.ID}, relations.NewStamp(time.Now(), 1)
		for want, step := range []func(relations.Link) (relations.Stamp, error){
			func(l relations.Link) (relations.Stamp, error) { return n.Relate(ctx, l, stamp) },
			func(l relations.Link) (relations.Stamp, error) { return n.Unrelate(ctx, l, stamp) },
		} {
			_, err := step(link)
			got, failed := step(link.Reverse())
			if check(err, failed); got != stamp {
				t.Errorf("stamp %v, want %v", got, stamp)
			}
			count(wire.ClassRelation, 2-2*want)
		}

		name := names.Name{ExternalID: platform.ExternalID{Type: "k", ID: "x", Object: child.ID}, Stamp: stamp}
		check(n.ClaimName(ctx, name), n.GiveName(ctx, name))
		if e, err := n.ExternalID(ctx, "k", "x"); err != nil || e.Object != child.ID {
			t.Errorf("%+v, %v", e, err)
		}
		check(n.TakeName(ctx, name), n.FreeName(ctx, name), n.RemoveObject(ctx, child.ID))
		count(wire.ClassName, 0)
		count(wire.ClassObject, 1)

		head := binaries.Head{Upload: binaries.NewUpload(time.Now(), 1), Part: binaries.PartSize, Length: 2}
		part := Part{Object: 78, Upload: head.Upload, Bytes: []byte("ab")}
		check(n.StagePart(ctx, part), n.DropUpload(ctx, 78, head.Upload))
		count(wire.ClassBytes, 0)
		check(n.StagePart(ctx, part))
		_, err = n.TakeUpload(ctx, 78, true, head, platform.ObjectChange{})
		_, failed = n.Binary(ctx, 78)
		check(err, failed)

		device := n.device("d", nil)
		shard := n.env.Shards.Of(device)
		n.operation(ids.NextOperation(shard, time.Now(), 0), device, operations.Successful)
		check(n.DeleteOperationsOf(ctx, (shard+1)%shards, backend.OperationFilter{}))
		count(wire.ClassOperation, 1)
		check(n.DeleteOperationsOf(ctx, shard, backend.OperationFilter{}))
		count(wire.ClassOperation, 0)
	})
}
