// Package crowd lets very many simulated devices exchange datagrams through one UDP socket.
//
// Each device of a [Socket] has its own address in 127.0.0.0/8, and can send to any of a few servers. The servers must
// run on this machine for that. A server elsewhere is reached from source 0, which is this machine's own address.
// Datagrams for which the kernel has no room are lost, as on a network.
//
// A [Wheel] times the retransmissions of thousands of exchanges.
package crowd
