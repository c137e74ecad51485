// Package config defines the settings of a node, and reads them from flags, environment variables and a YAML file
// into one struct. The first source that has a value wins:
//
//	--request-timeout 3m  >  DORMOUSE_REQUEST_TIMEOUT=3m  >  request-timeout: 3m  >  default
//	     flag                       environment                    file (YAML)
//
// Every setting has the same name and notation in all sources. The error for a misspelt name suggests what may have
// been meant. Print shows the effective configuration, each value with its origin, in a form that can be read back.
// The package starts nothing.
package config
