package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"dormouse/node/certs"
	"dormouse/node/internal/front/cmdtree"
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
		Use: "certs", Short: "make a private CA, and certificates for nodes", Topic: cmdtree.Cluster,
		Long: `The nodes of a cluster authenticate each other with these files. A node needs node.crt, node.key, ca.crt and cluster.key.
Only issue needs ca.key: keep it off the nodes.`,
		Flags: func(f *flagSet) {
			f.StringVar(&c.dir, "dir", "", "the `DIRECTORY` of the CA; required")
			f.IntVar(&c.days, "days", 0, "the certificate is valid for `N` days; by default 3650 for a CA, and 825 for a node")
			f.BoolVar(&c.force, "force", false, "overwrite existing files; a new CA does not vouch for the certificates of the old one")
		},
		Verbs: []command{
			{Use: "init", Short: "make the CA (ca.crt, ca.key), and cluster.key, which encrypts gossip and datagrams between nodes", Run: c.init, Flags: func(f *flagSet) {
				f.StringVar(&c.cluster, "cluster-name", "", "put this `NAME` into the name of the CA")
			}},
			{Use: "issue", Short: "make node.crt and node.key for one node, with a copy of ca.crt", Run: c.issue, Flags: func(f *flagSet) {
				f.StringVar(&c.name, "name", "", "the node's `NAME`, as in its --node; required")
				f.StringArrayVar(&c.hosts, "host", nil, "also put this `HOST` name or address into the certificate; may be repeated")
				f.StringVar(&c.out, "out", "", "write the files to this `DIRECTORY`; by default one with the node's name in --dir")
			}},
		},
	}
}

// checkFlags checks the flags of both verbs.
func (f *certsCommand) checkFlags() error {
	switch {
	case f.dir == "":
		return wrong("--dir is missing: the folder of the CA")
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
	fmt.Fprintf(f.Err, "A CA that is valid until %s, and a cluster key, are in %s. Keep %s to yourself.\n",
		until.Format(time.DateOnly), f.dir, filepath.Join(f.dir, certs.CAKeyFile))
	return nil
}

func (f *certsCommand) issue() error {
	switch err := f.checkFlags(); {
	case err != nil:
		return err
	case f.name == "":
		return wrong("--name is missing: that of the node")
	}
	w := certs.Wanted{Dir: f.dir, Name: f.name, Hosts: f.hosts, Days: f.days, Out: f.out, Force: f.force}
	until, err := certs.Issue(w)
	if err != nil {
		return told(err)
	}
	fmt.Fprintf(f.Err, "A certificate of %s that is valid until %s is in %s. The node needs %s, too.\n",
		f.name, until.Format(time.DateOnly), w.Folder(), filepath.Join(f.dir, certs.ClusterKeyFile))
	return nil
}

// told adds the way out, and tells what cannot be carried out as it stands.
func told(err error) error {
	switch {
	case errors.Is(err, certs.ErrExists):
		return fmt.Errorf("%w; --force overwrites it", err)
	case errors.Is(err, certs.ErrAsked):
		return wrong("%v", err)
	}
	return err
}
