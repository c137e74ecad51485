package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/ops/certs"
)

// certsCommand is what `dormouse certs` was asked to do.
type certsCommand struct {
	*people
	dir, cluster, name, out string
	hosts                   []string
	days                    int
	force                   bool
}

func init() { registerOffline(declareCerts) }

func declareCerts(p *people) command {
	c := &certsCommand{people: p}
	return command{
		Use: "certs", Short: "create a private CA and certificates for cluster nodes", Topic: cmdtree.Cluster,
		Long: `The nodes of a cluster use these files to authenticate each other. Each node needs node.crt, node.key, ca.crt and cluster.key.
The CA's private key, ca.key, is needed only by dormouse certs issue, so do not copy it to the nodes.`,
		Flags: func(f *flagSet) {
			f.StringVar(&c.dir, "dir", "", "the `DIRECTORY` that holds the CA's files; required")
			f.IntVar(&c.days, "days", 0, "make the certificate valid for `N` days; the default is 3650 for a CA, and 825 for a node")
			f.BoolVar(&c.force, "force", false, "overwrite existing files; certificates issued by the old CA are not valid under a new CA")
		},
		Verbs: []command{
			{Use: "init", Short: "create the CA (ca.crt and ca.key) and the file cluster.key, whose key encrypts gossip and datagrams " +
				"between nodes", Run: c.init, Flags: func(f *flagSet) {
				f.StringVar(&c.cluster, "cluster-name", "", "include this cluster `NAME` in the name of the CA")
			}},
			{Use: "issue", Short: "create node.crt and node.key for one node, together with a " +
				"copy of ca.crt", Run: c.issue, Flags: func(f *flagSet) {
				f.StringVar(&c.name, "name", "", "the `NAME` of the node, which must match the node's --node setting; required")
				f.StringArrayVar(&c.hosts, "host", nil, "add this `HOST` name or IP address to the certificate; may be repeated")
				f.StringVar(&c.out, "out", "", "write the files to this `DIRECTORY`; the default is a subdirectory of --dir that is "+
					"named after the node")
			}},
		},
	}
}

// checkFlags checks the flags of both verbs.
func (f *certsCommand) checkFlags() error {
	switch {
	case f.dir == "":
		return wrong("--dir is required: specify the directory for the CA's files")
	case f.flags.Changed("days") && f.days <= 0:
		return wrong("--days must be 1 or more")
	}
	return nil
}

func (f *certsCommand) init() error {
	if err := f.checkFlags(); err != nil {
		return err
	}
	until, err := certs.Init(certs.New{Dir: f.dir, Cluster: f.cluster, Days: f.days, Force: f.force})
	if err != nil {
		return told(err)
	}
	fmt.Fprintf(f.Err, "Created a CA (valid until %s) and a cluster key in %s. Keep %s secret.\n",
		until.Format(time.DateOnly), f.dir, filepath.Join(f.dir, certs.CAKeyFile))
	return nil
}

func (f *certsCommand) issue() error {
	switch err := f.checkFlags(); {
	case err != nil:
		return err
	case f.name == "":
		return wrong("--name is required: specify the name of the node")
	}
	w := certs.Wanted{Dir: f.dir, Name: f.name, Hosts: f.hosts, Days: f.days, Out: f.out, Force: f.force}
	until, err := certs.Issue(w)
	if err != nil {
		return told(err)
	}
	fmt.Fprintf(f.Err, "Created a certificate for %s (valid until %s) in %s. The node also needs %s.\n",
		f.name, until.Format(time.DateOnly), w.Folder(), filepath.Join(f.dir, certs.ClusterKeyFile))
	return nil
}

// told adds the way out, and tells what cannot be carried out as it stands.
func told(err error) error {
	switch {
	case errors.Is(err, certs.ErrExists):
		return fmt.Errorf("%w; use --force to overwrite it", err)
	case errors.Is(err, certs.ErrAsked):
		return wrong("%v", err)
	}
	return err
}
