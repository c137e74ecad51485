// Command firstrelease stands for an outside program that was written for the first release.
// It uses names that have since moved behind aliases, where apidiff cannot follow them.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/netip"

	"dormouse/actors/observe"
	"dormouse/codec/decoder"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/codec/provision"
	"dormouse/node/access"
	"dormouse/node/admin"
	"dormouse/node/admin/admintest"
	"dormouse/node/connector"
	"dormouse/node/credentials"
	"dormouse/node/decoders"
	"dormouse/node/fleet"
	"dormouse/node/remote"
	"dormouse/persistence/store"
)

var (
	_ admin.Backend      = (*fleet.Fleet)(nil)
	_ fleet.Steps        = (*fleet.Fleet)(nil)
	_ connector.Owner    = (*connector.Service)(nil)
	_ credentials.Claims = (*credentials.Store)(nil)
	_ access.Leader      = (*access.Service)(nil)
	_ connector.Gate     = fleet.Gate(nil)
	_ credentials.Gate   = fleet.Gate(nil)

	_ = admin.Options{Access: admintest.Everybody{}, Backend: admintest.For(admintest.New())}
	_ = remote.Options{Cluster: remote.Cluster(nil), Env: nil, Logger: nil}
	_ = store.Metrics{DiskBytes: 1}

	// These two are of the second release.
	_       = (&decoders.Guard{Targets: decoder.Targets{}, Lookup: nil, Dial: nil}).DialContext
	_ error = &decoders.TargetError{Host: "", Addr: netip.Addr{}}
)

func main() {
	ctx, b := context.Background(), admintest.New()
	device := provision.Device{Endpoint: "m1", Mode: provision.NoSec}
	if _, err := admin.Register(ctx, b, device); err != nil {
		log.Fatal(err)
	}
	var list admin.List[admin.Registration]
	list, err := b.Registrations(ctx, admin.Page{Size: 5})
	if err != nil {
		log.Fatal(err)
	}
	_, err = admin.Register(ctx, b, device)
	fmt.Println(list.Items[0].Device.Endpoint, errors.Is(err, admin.ErrConflict))

	_, sentence := admin.Describe(admin.Refuse(admin.ErrLimit, "At most %d.", 3))
	fmt.Println(sentence, remote.Command(remote.KindMethod), remote.Command(remote.KindGet))

	instance, battery := lwm2m.NewPath(3, 0), lwm2m.NewPath(3, 0, 9)
	names := nodes.NewNames(instance, "")
	base := names.BaseName([]lwm2m.Node{{Path: battery}})
	fmt.Println(base, names.Relative(base, battery), names.BaseName([]lwm2m.Node{{Path: instance}}))

	set := observe.Set{{Paths: []lwm2m.Path{instance}}, {Pending: true}}
	fmt.Println(set[0].Covers(battery), set[1].Covers(battery), set.Waiting())
}
