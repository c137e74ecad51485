package telemetry

import (
	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// nameReaders is the number of sources that one page looks up at once. In a cluster, most lookups wait for another node.
const nameReaders = 8

// addSourceNames sets the name of each measurement's source. It looks up each source once.
func (s *Service) addSourceNames(all []platform.Measurement) error {
	first := map[ids.Object]*platform.Measurement{}
	unnamed := make(chan *platform.Measurement, len(all))
	for i := range all {
		if m := &all[i]; first[m.Source] == nil {
			first[m.Source] = m
			unnamed <- m
		}
	}
	close(unnamed)
	var readers errgroup.Group
	for range min(nameReaders, len(first)) {
		readers.Go(func() (err error) {
			for m := range unnamed {
				if m.Name, _, _, err = s.Sources.Source(s.tenant, m.Source); err != nil {
					break
				}
			}
			return err
		})
	}
	err := readers.Wait()
	for i := range all {
		all[i].Name = first[all[i].Source].Name
	}
	return err
}
