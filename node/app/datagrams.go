package app

import (
	"math"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/node/transport/route"
)

// connectDatagrams prepares the ways of datagrams in and out. The shell and the sockets are added when they are opened.
func (a *App) connectDatagrams(o Options) {
	a.egress = route.Egress{
		Streams: &a.tcp, Announcements: &a.announcements, Self: a.self.ID, IsDirect: a.config.DirectEgress, Sending: o.Sending,
	}
	if a.peers != nil {
		a.egress.Peers = a.peers
	}
	a.dispatcher = route.Dispatcher{Egress: &a.egress, NewRouter: a.newRouter, NewGuard: a.guard}
}

func (a *App) guard() *route.Guard {
	return &route.Guard{Shell: a.shell, Key: a.env.Key, Shards: a.env.Shards, Front: a.front, Hellos: a.hellos, Count: a.counts.fault, Refused: a.astray}
}

// Datagrams that wait for a leader may take one in leaderlessShare of the waiting room's bytes.
const leaderlessShare = 8

// newRoom is where datagrams wait for a leader of their shard.
func (a *App) newRoom() *route.Room {
	return route.NewRoom(route.RoomOptions{
		Owner:    others{a}.Owner,
		Forward:  a.peers.Forward,
		Patience: shell.MaxWait, Bytes: int(a.memory.WaitingRoom / leaderlessShare), Datagrams: math.MaxInt,
		Here: a.dispatcher.Waited(),
	})
}

func (a *App) newRouter() *route.Router {
	return &route.Router{Shell: a.shell, Key: a.env.Key, Answer: a.egress.Answer, Count: a.counts.fault, Refused: a.astray, Download: a.download, Registers: a.registers,
		Announcements: &a.announcements, Deregistering: a.addressGuard.Heard}
}

func (a *App) stray(d *endpoint.Datagram) []byte {
	if _, fault := intake.Sort(&d.Message); d.Sealed || fault != intake.Ping { // the router has counted a ping
		a.counts.fault(intake.Nobodys)
	}
	if d.Sealed {
		a.counts.strayRecords.Add(1)
	} else {
		a.guardAddress(d.Path, &d.Message)
	}
	return route.Stray(d)
}
