package certs

import (
	"crypto/tls"
	"strings"
)

// TLSForCluster is like TLS, but shows the node's cluster certificate to a client that asks for the cluster's
// name, if only that certificate is valid for the name. Such a client can then verify every node with the
// cluster's CA, even though each node has a self-signed certificate of its own.
func (w *Web) TLSForCluster(cluster string, node *Identity) *tls.Config {
	config := w.TLS()
	config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		web := w.now.Load()
		shared := node.Credentials().Certificate
		if strings.EqualFold(hello.ServerName, cluster) && web.Leaf.VerifyHostname(cluster) != nil && shared.Leaf.VerifyHostname(cluster) == nil {
			return shared, nil
		}
		return web, nil
	}
	return config
}
