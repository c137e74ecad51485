package cli

import (
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io"

	"dormouse/bench/device/secure"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/pemfile"
)

// maxPEM bounds a file of certificates or a key.
const maxPEM = 1 << 20

// certificateFlags name the files of devices with certificates.
type certificateFlags struct {
	certificate, key, ca, caKey, serverCA, serverName string
}

func (f *certificateFlags) define(flags *cmdtree.FlagSet) {
	flags.StringVar(&f.ca, "ca", "", "certificate `FILE` of a CA that the server trusts, used to issue the device certificates "+
		"(default: a new CA, which is added to the server through the API for this run)")
	flags.StringVar(&f.caKey, "ca-key", "", "private key `FILE` for --ca")
	flags.StringVar(&f.serverCA, "server-ca", "", "`FILE` with the CA or server certificate that devices with certificates use "+
		"to verify the server (default: fetched from the API)")
	flags.StringVar(&f.serverName, "sni", "", "server `NAME` that devices with certificates request (SNI) and require in the "+
		"server's certificate (default: any name)")
}

// read reads the files. With --certificate it also returns the common name.
func (f *certificateFlags) read() (c *secure.Certificates, name string, err error) {
	if (f.certificate == "") != (f.key == "") || (f.ca == "") != (f.caKey == "") || f.certificate != "" && f.ca != "" {
		return nil, "", errors.New("--certificate must be used with --key, and --ca with --ca-key; the two pairs cannot be combined")
	}
	c = &secure.Certificates{Trust: secure.Trust{ServerName: f.serverName}}
	if f.serverCA != "" {
		if c.Trust.Anchors, err = readPEM(f.serverCA, pemfile.Certificates); err != nil {
			return nil, "", err
		}
	}
	switch {
	case f.ca != "":
		chain, key, err := readKeyPair(f.ca, f.caKey)
		if err != nil {
			return nil, "", err
		}
		c.Authority = &secure.Authority{Certificate: chain[0], Key: key}
	case f.certificate != "":
		chain, key, err := readKeyPair(f.certificate, f.key)
		if err != nil {
			return nil, "", err
		}
		if err := pemfile.RequireP256(key.Public()); err != nil {
			return nil, "", fmt.Errorf("%s: %w", f.key, err)
		}
		c.Given = &secure.KeyPair{Key: key}
		name = chain[0].Subject.CommonName
		for _, link := range chain {
			c.Given.Chain = append(c.Given.Chain, link.Raw)
		}
	}
	return c, name, nil
}

func readKeyPair(chainFile, keyFile string) (chain []*x509.Certificate, key crypto.Signer, err error) {
	if chain, err = readPEM(chainFile, pemfile.Chain); err != nil {
		return nil, nil, err
	}
	if key, err = readPEM(keyFile, pemfile.PrivateKey); err != nil {
		return nil, nil, err
	}
	if !pemfile.Matches(key, chain[0].PublicKey) {
		return nil, nil, fmt.Errorf("the private key in %s does not match the certificate in %s", keyFile, chainFile)
	}
	return chain, key, nil
}

func readPEM[T any](name string, parse func([]byte) (T, error)) (T, error) {
	return readFile(name, func(r io.Reader) (none T, err error) {
		data, err := io.ReadAll(io.LimitReader(r, maxPEM))
		if err != nil {
			return none, err
		}
		return parse(data)
	})
}
