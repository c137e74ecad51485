// Package crowd is one UDP socket that is that of very many devices at once:
// each has an address of its own in 127.0.0.0/8, and any of them speaks to any of
// a few servers. What the kernel has no room for is lost, as on a network.
//
// The servers must be on this machine for that; one elsewhere is reached from
// source 0, which is this machine's address.
//
// The code in wheel.go tells thousands of exchanges when each of them is to be repeated.
package crowd
