// Package balancertest tests clusters of real processes behind HAProxy and nginx, with the configurations in deploy.
// The tests replace only the addresses, ports, paths and user accounts in these files. `make balancers` runs them.
//
// The load balancers listen on 127.0.0.1, and each node has another loopback address. As in production, all of them
// use the same port numbers.
package balancertest
