package route

import (
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// sharingMemory is how long a device counts as sharing its socket after the last sign of that.
	sharingMemory = 24 * time.Hour
	// maxSharing limits the devices that an AddressSharing remembers.
	maxSharing = 100
	// minRegains is more than a NAT is likely to cause by chance.
	minRegains = 3
)

// AddressSharing finds the devices that seem to share a socket on purpose, because they lose and regain the same address again
// and again. Its methods may be called concurrently.
type AddressSharing struct {
	mu      sync.Mutex
	devices map[string]regains
}

type regains struct {
	count int
	last  time.Time
}

// NoteRegain records that the named device has returned to an address that another device had taken from it.
func (s *AddressSharing) NoteRegain(name string, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.devices == nil {
		s.devices = map[string]regains{}
	}
	s.forgetOld(now)
	before, isListed := s.devices[name]
	if isListed || len(s.devices) < maxSharing {
		s.devices[name] = regains{before.count + 1, now}
	}
}

// Devices returns the sorted names of the devices that seem to share a socket.
func (s *AddressSharing) Devices(now time.Time) (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetOld(now)
	for name, r := range s.devices {
		if r.count >= minRegains {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (s *AddressSharing) forgetOld(now time.Time) {
	maps.DeleteFunc(s.devices, func(_ string, r regains) bool { return now.Sub(r.last) > sharingMemory })
}
